# A Sidekiq server that also writes, subscribes and enqueues its own jobs; see SentinelClients.java.
require_relative "sidekiq_settings"

$stdout.sync = true
Redis.silence_deprecations = true
Sidekiq.logger = Sidekiq::Logger.new($stderr, level: :warn)

def now
  (Time.now.to_f * 1000).to_i
end

def report(event, mark)
  $stdout.write("sidekiq #{event} #{mark} #{now}\n")
end

def repeat
  Thread.new do
    loop do
      sleep 0.5
      yield
    rescue StandardError => e
      warn "#{now} #{e.inspect}"
    end
  end
end

class Note
  include Sidekiq::Worker

  def perform(mark)
    report("took", mark)
  end
end

subscriber = Redis.new(REDIS)
repeat do
  subscriber.subscribe_with_timeout(5, "sidekiq") { |on| on.message { |_, mark| report("heard", mark) } }
end

repeat do
  mark = now
  Sidekiq.redis { |redis| redis.sadd?("written:sidekiq", mark) }
  report("wrote", mark)
  Sidekiq.redis { |redis| redis.publish("sidekiq", mark) }
  Note.perform_async(mark)
end
