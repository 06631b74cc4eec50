import static java.lang.reflect.AccessFlag.ENUM;
import static java.lang.reflect.AccessFlag.FINAL;
import static java.lang.reflect.AccessFlag.PRIVATE;
import static java.lang.reflect.AccessFlag.STATIC;
import static java.lang.reflect.AccessFlag.SYNTHETIC;

import java.lang.classfile.AccessFlags;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.attribute.NestMembersAttribute;
import java.lang.constant.ConstantDescs;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A part of the application binary interface (ABI) of a class: something that the compiler reads
 * when it compiles other files. Code and private members are not part of it.
 *
 * @param owner the class
 * @param name the identifier that every source which depends on this part must contain. It is empty
 *     if there is none: a lambda does not name the method that it implements, for example.
 * @param bytes the declaration, with a constant's value
 */
record Declaration(String owner, String name, String bytes) {
  /** The methods that {@code for} and {@code try} call. */
  private static final Set<String> IMPLICIT = Set.of("iterator", "close");

  static Set<Declaration> allOf(Collection<byte[]> classFiles) {
    Set<Declaration> found = new HashSet<>();
    for (byte[] file : classFiles) {
      ClassModel type = ClassFile.of().parse(file);
      boolean isLocal = type.findAttribute(Attributes.enclosingMethod()).isPresent();
      if (!isLocal && isVisible(type.flags())) {
        type.forEach(element -> found.addAll(of(type, element)));
      }
    }
    return found;
  }

  private static List<Declaration> of(ClassModel type, ClassElement element) {
    return switch (element) {
      case FieldModel field when !isVisible(field.flags()) -> List.of();
      // A switch depends on the constants of an enum that it does not name.
      case FieldModel field when !field.flags().has(ENUM) ->
          of(type, field.fieldName().stringValue(), builder -> builder.with(field));
      case MethodModel method
          when !isVisible(method.flags()) || method.methodName().equalsString("<clinit>") ->
          List.of();
      case MethodModel method ->
          of(
              type,
              nameOf(type, method),
              builder ->
                  builder.transformMethod(
                      method, MethodTransform.dropping(CodeModel.class::isInstance)));
      // These two also list the classes that only the code uses.
      case NestMembersAttribute _ -> List.of();
      case InnerClassesAttribute nested ->
          nested.classes().stream()
              .filter(each -> each.innerClass().equals(type.thisClass()))
              .flatMap(own ->
                  of(type, "", builder -> builder.with(InnerClassesAttribute.of(own))).stream())
              .toList();
      default -> of(type, "", builder -> builder.with(element));
    };
  }

  private static List<Declaration> of(ClassModel type, String name, Consumer<ClassBuilder> part) {
    byte[] alone = ClassFile.of().build(ConstantDescs.CD_Void, part);
    String owner = type.thisClass().asInternalName();
    return List.of(new Declaration(owner, name, HexFormat.of().formatHex(alone)));
  }

  private static String nameOf(ClassModel type, MethodModel method) {
    String name = method.methodName().stringValue();
    if (name.equals("<init>")) {
      return type.thisClass().asInternalName().replaceAll(".*[/$]", "");
    }
    boolean isInherited = !type.flags().has(FINAL) && !method.flags().has(STATIC);
    return isInherited || IMPLICIT.contains(name) ? "" : name;
  }

  private static boolean isVisible(AccessFlags flags) {
    return (flags.flagsMask() & (PRIVATE.mask() | SYNTHETIC.mask())) == 0;
  }
}
