using Ordo.Cli.Clients;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Cluster;

/// <summary>Asks the members of a cluster individually about its state, because their views can differ.</summary>
internal static class ClusterProbe
{
    /// <summary>
    /// How long to wait before reporting that there is no leader. Several elections fit in this time.
    /// </summary>
    private static readonly TimeSpan LeaderWaitTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a silent member delays the request to the next one.</summary>
    private static readonly TimeSpan NextMemberDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>How long to wait for one member, unless the user has set a timeout.</summary>
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc cref="FetchMostCompleteStatusAsync"/>
    public static async Task<ClusterInfo> FetchStatusAsync(ConnectionSettings connection, TimeSpan? timeout = null)
    {
        // If no server is listening, this call reports a single error that lists all of them.
        (await ClientFactory.ConnectAsync(connection)).Dispose();
        var members = connection.Servers.Select<ApiServerAddress, Func<Task<ClusterInfo>>>(server =>
            () => FetchOwnStatusAsync(connection, server)
        );
        return await FetchMostCompleteStatusAsync(
            [.. members],
            timeout ?? connection.Timeout ?? LeaderWaitTimeout,
            TimeProvider.System
        );
    }

    /// <summary>Returns the status as one particular member sees it.</summary>
    public static Task<ClusterInfo> FetchOwnStatusAsync(ConnectionSettings connection, ApiServerAddress server) =>
        CallAsync(connection, server, async client =>
        {
            await client.ConnectAsync(retryFor: TimeSpan.Zero);
            return await client.GetClusterAsync();
        });

    /// <summary>
    /// Returns whether any server completes a linearizable read, which proves that there is a quorum.
    /// </summary>
    public static async Task<bool> ConfirmQuorumAsync(ConnectionSettings connection)
    {
        // Fail at once if no server is listening, or if the credentials are invalid.
        (await ClientFactory.ConnectAsync(connection)).Dispose();
        var reads = connection.Servers.Select(server =>
            CallAsync(connection, server, client => client.Admin.GetSettingsAsync())
        );
        return await Task.WhenEach(reads).AnyAsync(read => read.IsCompletedSuccessfully);
    }

    /// <summary>
    /// Returns the most complete cluster status that any member reports. If no member can reach a quorum, this method
    /// retries until the timeout, because an election may be in progress.
    /// </summary>
    /// <exception cref="OrdoUnavailableException">No member responded.</exception>
    /// <exception cref="CommandException">The members that responded belong to different clusters.</exception>
    internal static async Task<ClusterInfo> FetchMostCompleteStatusAsync(
        IReadOnlyList<Func<Task<ClusterInfo>>> members,
        TimeSpan timeout,
        TimeProvider clock
    )
    {
        var startedAt = clock.GetTimestamp();
        while (true)
        {
            var best = await AskInTurnAsync(members, clock);
            if (best.Health != ClusterHealth.Unavailable || clock.GetElapsedTime(startedAt) >= timeout)
            {
                return best;
            }

            await Task.Delay(LeaderPollInterval, clock);
        }
    }

    /// <remarks>
    /// A member that has just started or has just lost its leader may report healthy members as unreachable. This
    /// method therefore continues until a status is healthy and shows no member with a problem.
    /// </remarks>
    private static async Task<ClusterInfo> AskInTurnAsync(
        IReadOnlyList<Func<Task<ClusterInfo>>> members,
        TimeProvider clock
    )
    {
        var requests = new List<Task<ClusterInfo>>();
        foreach (var describe in members)
        {
            requests.Add(describe());
            await Task.WhenAny(requests[^1], Task.Delay(NextMemberDelay, clock));
            if (await GetBestAsync() is { } status && Rank(status) is (ClusterHealth.Healthy, 0))
            {
                return status;
            }
        }

        // Wait for one response. If all requests have failed, awaiting the last one throws its error.
        await Task.WhenEach(requests).AnyAsync(request => request.IsCompletedSuccessfully);
        return await GetBestAsync() ?? await requests[^1];

        async Task<ClusterInfo?> GetBestAsync()
        {
            var responses = await Task.WhenAll(requests.Where(request => request.IsCompletedSuccessfully));
            EnsureSameCluster(responses);
            return responses.MinBy(Rank);
        }
    }

    private static void EnsureSameCluster(ClusterInfo[] responses)
    {
        if (
            responses.Where(response => response.Id is not null).DistinctBy(response => response.Id).ToList()
            is [var first, var second, ..]
        )
        {
            throw new CommandException(
                $"Member {first.Responder} belongs to cluster {first.Id}, but member {second.Responder} "
                    + $"belongs to cluster {second.Id}. Two clusters can issue the same numbers. If --server is "
                    + "right, stop the members of the wrong cluster, and move their data directories away."
            );
        }
    }

    private static async Task<T> CallAsync<T>(
        ConnectionSettings connection,
        ApiServerAddress server,
        Func<OrdoClient, Task<T>> call
    )
    {
        using var client = ClientFactory.CreateForCommand(
            connection with
            {
                Servers = [server],
                Timeout = connection.Timeout ?? MemberTimeout,
            }
        );

        return await call(client);
    }

    /// <summary>Orders the statuses that different members report. Lower is better.</summary>
    private static (ClusterHealth Health, int ProblemCount) Rank(ClusterInfo cluster)
    {
        // A member that belongs to no cluster knows the least.
        var problemCount = cluster.Members.Count(member => member.Problem is not null);
        return (cluster.Health, cluster.Id is null ? int.MaxValue : problemCount);
    }
}
