<?php
// Laravel's Redis queue, from Debian's packages.
//   PORT schedule FIRST COUNT   adds delayed jobs of 600 bytes that are already due
//   PORT work                   finishes jobs until the queue seems empty, and prints their numbers

require 'Illuminate/Queue/autoload.php';
require 'Illuminate/Redis/autoload.php';

use Illuminate\Container\Container;
use Illuminate\Queue\RedisQueue;
use Illuminate\Redis\RedisManager;

const JOB_BYTES = 600;
const ENVELOPE_BYTES = 247;

class PrintNumber
{
    public function fire($job, $data)
    {
        echo (int) $data, "\n";
        $job->delete();
    }
}

$app = new Container();
$server = ['host' => '127.0.0.1', 'port' => (int) $argv[1]];
// No reservation expires during the test, so each job must run exactly once.
$queue = new RedisQueue(new RedisManager($app, 'phpredis', ['default' => $server]), retryAfter: 3600);
$queue->setContainer($app);

if ($argv[2] === 'schedule') {
    foreach (range($argv[3], $argv[3] + $argv[4] - 1) as $number) {
        $queue->later(-1, PrintNumber::class, str_pad($number, JOB_BYTES - ENVELOPE_BYTES));
    }
} else {
    while ($job = $queue->pop()) {
        $job->fire();
    }
}
