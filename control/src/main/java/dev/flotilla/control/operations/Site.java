package dev.flotilla.control.operations;

import java.util.List;

/**
 * A site (data centre), and the effect that losing it would currently have on the cluster. The HTTP
 * API serializes this record directly, so its component names are part of the API.
 *
 * @param name the site's zone name, or empty for the nodes without a zone
 * @param listed whether the {@code sites} setting lists the site; replicas are placed automatically
 *     only in listed sites
 * @param answering the number of the site's nodes that are reachable
 * @param leaders the number of groups led by the site's nodes
 * @param survivesLoss whether every group has a majority of working voters outside the site
 * @param stoppedByLoss the groups that lack such a majority
 * @param majorityOf the groups that have a majority of their voters in the site, and so may lose
 *     writes if it is lost
 */
public record Site(
    String name,
    boolean listed,
    List<String> nodes,
    int answering,
    int leaders,
    boolean survivesLoss,
    List<String> stoppedByLoss,
    List<String> majorityOf) {}
