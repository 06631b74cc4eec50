package dev.flotilla.bench.compare.dbscheduler;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.TaskDescriptor;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariDataSource;
import dev.flotilla.bench.jobs.ShopBackend;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/** Keeps orders and labels in PostgreSQL, and runs the jobs with db-scheduler. */
public final class DbSchedulerShop implements ShopBackend {
  private static final TaskDescriptor<Void> SHIPPING = TaskDescriptor.of("shipping");
  private static final int CONNECTIONS = 64;

  /** The table of tasks has the columns that db-scheduler needs, and no index for priorities. */
  private static final String SCHEMA =
      """
      create table orders (id text primary key, body text);
      create table labels (id text primary key, body text);
      create table scheduled_tasks (
        task_name text, task_instance text, primary key (task_name, task_instance),
        task_data bytea, version bigint not null, priority smallint,
        execution_time timestamptz not null, picked boolean not null, picked_by text,
        last_heartbeat timestamptz, last_success timestamptz, last_failure timestamptz,
        consecutive_failures int);
      create index on scheduled_tasks (execution_time);
      create index on scheduled_tasks (last_heartbeat);
      """;

  private final HikariDataSource pool = new HikariDataSource();
  private final DataSource joining = new TransactionAwareDataSourceProxy(pool);
  private final JdbcTemplate sql = new JdbcTemplate(pool);
  private final TransactionTemplate transactions;
  private final SchedulerClient client;
  private volatile @Nullable Scheduler scheduler;

  /** Connects to the primary, whose address is the first. */
  public DbSchedulerShop(List<String> addresses) {
    pool.setDriverClassName(org.postgresql.Driver.class.getName());
    pool.setJdbcUrl("jdbc:postgresql://" + addresses.getFirst() + "/postgres?user=postgres");
    pool.setMaximumPoolSize(CONNECTIONS);
    transactions = new TransactionTemplate(new DataSourceTransactionManager(pool));
    sql.execute(SCHEMA);
    client = SchedulerClient.Builder.create(joining).build();
  }

  @Override
  public void order(String id) {
    transactions.executeWithoutResult(_ -> {
      sql.update("insert into orders values (?, ?)", id, BODY);
      client.scheduleIfNotExists(SHIPPING.instance(id).scheduledTo(Instant.now()));
    });
    // A scheduler in another process would find the job only at its next poll.
    Scheduler running = scheduler;
    if (running != null) {
      running.triggerCheckForDueExecutions();
    }
  }

  @Override
  public Shipping ship(int threads, Runnable onStart, Runnable onCompleted) {
    var task =
        Tasks.custom(SHIPPING)
            .execute((instance, _) -> {
              onStart.run();
              return (_, execution) -> {
                transactions.executeWithoutResult(_ -> {
                  sql.update("insert into labels values (?, ?)", instance.getId(), BODY);
                  execution.remove();
                });
                onCompleted.run();
              };
            });
    Scheduler started =
        Scheduler.create(joining, task)
            .threads(threads)
            .pollUsingLockAndFetch(1.0, 4.0)
            .pollingInterval(Duration.ofMillis(20))
            .build();
    started.start();
    scheduler = started;
    return started::stop;
  }

  @Override
  public long countLabels() {
    return sql.queryForObject("select count(*) from labels", Long.class);
  }

  @Override
  public void close() {
    pool.close();
  }
}
