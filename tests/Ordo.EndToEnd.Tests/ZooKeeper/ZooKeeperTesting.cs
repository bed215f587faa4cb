using Ordo.TestKit.ZooKeeper;

namespace Ordo.EndToEnd.Tests.ZooKeeper;

/// <summary>Helpers for tests that use the ZooKeeper ports of real Ordo processes.</summary>
internal static class ZooKeeperTesting
{
    public static string GetProgramPath(string file) =>
        Repository.GetFullPath($"tests/Ordo.EndToEnd.Tests/ZooKeeper/Programs/{file}");

    /// <summary>Starts a cluster with ZooKeeper ports and the super user of <see cref="ApacheZooKeeper"/>.</summary>
    public static Task<OrdoServeCluster> StartClusterAsync(int members = 3, EtcdTestCluster? etcd = null) =>
        OrdoServeCluster.StartAsync(members, prepare: cluster =>
        {
            cluster.EnableZooKeeperPorts();
            cluster.SetConfigSection("zookeeper", new() { ["super"] = ApacheZooKeeper.SuperCredentials });
            cluster.UseLongElectionTimeouts(); // An unplanned election can disconnect clients.
            etcd?.ConfigureAsOrdoBackend(cluster);
        });

    /// <summary>Returns the ZooKeeper addresses of all members, starting with the given member.</summary>
    public static string GetConnectionString(this OrdoServeCluster cluster, int firstMember = 1)
    {
        var members = cluster.MemberClients.OrderByDescending(member => member.MemberId == firstMember);
        return string.Join(',', members.Select(member => $"127.0.0.1:{member.ZooKeeperPort}"));
    }

    /// <summary>Kills a member, and waits until the others can commit writes without it.</summary>
    public static async Task KillAndFailOverAsync(this OrdoServeCluster cluster, int memberId)
    {
        await cluster.KillMemberAsync(memberId);
        foreach (var member in cluster.MemberClients.Where(member => member.MemberId != memberId))
        {
            await Eventually.TrueAsync($"member {member.MemberId} commits a write", async () =>
                await member.TryNextIdsAsync("probe") is { IsRetryable: false }
            );
        }
    }

    /// <summary>Starts a member that was killed, and waits until it is ready.</summary>
    public static Task RestartAsync(this OrdoServeCluster cluster, int memberId)
    {
        cluster.StartMember(memberId);
        return cluster.WaitUntilReadyAsync(memberId);
    }

    /// <summary>Opens or resumes a session. Like a real client, it tries again if the server disconnects.</summary>
    public static async Task<ZkConnection> ConnectAsync(int port, ConnectRequest? request = null)
    {
        ZkConnection? connection = null;
        var cancellationToken = TestContext.Current.CancellationToken;
        await Eventually.TrueAsync($"port {port} completes a handshake", async () =>
        {
            try
            {
                connection = await ZkConnection.ConnectAsync(port, request, cancellationToken: cancellationToken);
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        });
        return connection!;
    }

    /// <summary>Sends requests that must all succeed, and returns the last reply.</summary>
    public static async Task<ZkReply> ExecuteAsync(this ZkConnection client, params IEnumerable<ZkRequest> requests)
    {
        var replies = await Task.WhenAll(requests.Select(client.SendAsync));
        Assert.All(replies, reply => reply.EnsureSuccess());
        return replies[^1];
    }

    /// <summary>Reads the current state of a node and its descendants, in a fixed order.</summary>
    public static async Task<List<NodeState>> ReadSubtreeAsync(this ZkConnection client, string path)
    {
        var node = await client.ExecuteAsync(ZkRequest.GetData(path));
        var acl = (await client.ExecuteAsync(ZkRequest.GetAcl(path))).Acl;
        var children = (await client.ExecuteAsync(ZkRequest.GetChildren(path))).Names;
        var data = node.Data is null ? null : Convert.ToHexString(node.Data);
        List<NodeState> nodes = [new(path, data, string.Join(',', acl), node.Stat)];
        foreach (var child in children.Order(StringComparer.Ordinal))
        {
            nodes.AddRange(await client.ReadSubtreeAsync($"{path}/{child}"));
        }

        return nodes;
    }
}

/// <summary>Everything that a client can read of a node, in a form that compares by value.</summary>
internal sealed record NodeState(string Path, string? HexData, string Acl, Stat Stat);
