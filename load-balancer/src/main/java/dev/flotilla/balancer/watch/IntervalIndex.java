package dev.flotilla.balancer.watch;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An interval tree that finds all key intervals containing a given key. The tree is a treap ordered
 * by interval start, in which each node also stores the largest end key of its subtree.
 */
final class IntervalIndex<V> {
  private static final class Node<V> {
    final KeyInterval interval;
    final V value;
    final int priority;
    @Nullable Node<V> left;
    @Nullable Node<V> right;

    /** The largest end key in this subtree, or null if it is unbounded. */
    @Nullable ByteString maxEnd;

    Node(KeyInterval interval, V value, int priority) {
      this.interval = interval;
      this.value = value;
      this.priority = priority;
      this.maxEnd = interval.end();
    }
  }

  private final RandomGenerator random;
  private @Nullable Node<V> root;

  /** Takes random priorities, so that adversarial intervals cannot unbalance the tree. */
  IntervalIndex(RandomGenerator random) {
    this.random = random;
  }

  @Nullable V get(KeyInterval interval) {
    Node<V> node = root;
    while (node != null) {
      int order = interval.compareTo(node.interval);
      if (order == 0) {
        return node.value;
      }
      node = order < 0 ? node.left : node.right;
    }
    return null;
  }

  /** Adds an interval, which must not already be present. */
  void add(KeyInterval interval, V value) {
    root = add(root, new Node<>(interval, value, random.nextInt()));
  }

  private static <V> Node<V> add(@Nullable Node<V> node, Node<V> added) {
    if (node == null) {
      return added;
    }
    if (added.interval.compareTo(node.interval) < 0) {
      Node<V> left = add(node.left, added);
      node.left = left;
      if (left.priority > node.priority) {
        node.left = left.right;
        left.right = update(node);
        return update(left);
      }
    } else {
      Node<V> right = add(node.right, added);
      node.right = right;
      if (right.priority > node.priority) {
        node.right = right.left;
        right.left = update(node);
        return update(right);
      }
    }
    return update(node);
  }

  void remove(KeyInterval interval) {
    root = remove(root, interval);
  }

  private static <V> @Nullable Node<V> remove(@Nullable Node<V> node, KeyInterval interval) {
    if (node == null) {
      return null;
    }
    int order = interval.compareTo(node.interval);
    if (order == 0) {
      return merge(node.left, node.right);
    }
    if (order < 0) {
      node.left = remove(node.left, interval);
    } else {
      node.right = remove(node.right, interval);
    }
    return update(node);
  }

  private static <V> @Nullable Node<V> merge(@Nullable Node<V> left, @Nullable Node<V> right) {
    if (left == null || right == null) {
      return left == null ? right : left;
    }
    if (left.priority > right.priority) {
      left.right = merge(left.right, right);
      return update(left);
    }
    right.left = merge(left, right.left);
    return update(right);
  }

  private static <V> Node<V> update(Node<V> node) {
    ByteString end = node.interval.end();
    end = node.left == null ? end : maxOfEnds(end, node.left.maxEnd);
    node.maxEnd = node.right == null ? end : maxOfEnds(end, node.right.maxEnd);
    return node;
  }

  private static @Nullable ByteString maxOfEnds(
      @Nullable ByteString end, @Nullable ByteString other) {
    return KeyInterval.compareEnds(end, other) >= 0 ? end : other;
  }

  void forEach(Consumer<V> action) {
    forEach(root, action);
  }

  private static <V> void forEach(@Nullable Node<V> node, Consumer<V> action) {
    if (node != null) {
      forEach(node.left, action);
      action.accept(node.value);
      forEach(node.right, action);
    }
  }

  /** Calls the action with the value of every interval that contains the key. */
  void find(ByteString key, Consumer<V> action) {
    find(root, key, action);
  }

  private static <V> void find(@Nullable Node<V> node, ByteString key, Consumer<V> action) {
    if (node == null || (node.maxEnd != null && RangeOrder.BYTES.compare(key, node.maxEnd) >= 0)) {
      return;
    }
    find(node.left, key, action);
    if (RangeOrder.BYTES.compare(node.interval.start(), key) <= 0) {
      if (node.interval.isBeforeEnd(key)) {
        action.accept(node.value);
      }
      find(node.right, key, action);
    }
  }
}
