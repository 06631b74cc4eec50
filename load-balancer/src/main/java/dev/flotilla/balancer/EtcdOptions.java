package dev.flotilla.balancer;

import dev.flotilla.balancer.http.HttpOptions;

/**
 * The settings of one balancer port that serves the etcd API.
 *
 * @param http the port's address, TLS credentials and other server settings
 * @param group the id of the Raft group that stores all of this port's keys, in key order
 * @param clientUrl the URL at which clients reach the port, such as {@code http://10.0.0.1:2379}
 */
public record EtcdOptions(HttpOptions http, int group, String clientUrl) {}
