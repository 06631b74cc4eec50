<?php
// Predis, which takes its own jobs in turn, because PHP has no threads; see SentinelClients.java.
require 'Predis/Autoloader.php';
Predis\Autoloader::register();

function now(): int
{
    return (int) (microtime(true) * 1000);
}

// The manual's block has no opening tag.
$redis = eval(file_get_contents('predis_settings.php'));
while (true) {
    usleep(500000);
    try {
        $mark = now();
        $redis->sadd('written:predis', [$mark]);
        echo "predis wrote $mark ", now(), "\n";
        $redis->rpush('jobs:predis', [$mark]);
        do {
            $job = $redis->blpop(['jobs:predis'], 2);
            echo $job ? "predis took $job[1] " . now() . "\n" : '';
        } while ($job && $job[1] != $mark);
    } catch (Predis\PredisException $e) {
        fwrite(STDERR, now() . ' ' . $e->getMessage() . "\n");
    }
}
