using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector;

/// <summary>Watches the node that the counter workloads write.</summary>
internal static class WatchWorkloads
{
    /// <summary>Repeatedly looks up the node's last change, and waits until the watch has reported it.</summary>
    public static async Task RunDotNetAsync(WorkloadClient client)
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        var path = client.Set.Node.Name;
        await using var changes = api
            .Client.GetNode(path)
            .WatchAsync(cancellationToken: client.Set.Aborted)
            .GetAsyncEnumerator();
        long after = 0;
        long through = 0;
        List<long> positions = [];
        try
        {
            await client.RepeatAsync(CatchUpAsync);
        }
        finally
        {
            Record();
        }

        async Task<bool> CatchUpAsync()
        {
            // A watch that only ever reports missed changes must not pass, so it has to report a change at the end.
            if (client.Set.IsStopping)
            {
                await client.WriteAsync(api, new Write(client.Set.Node, HasKey: false));
            }

            var node = await api.Client.GetNode(path).GetMetadataAsync(client.Set.Aborted);
            while (through < node!.ModifiedPosition && await changes.MoveNextAsync())
            {
                // A watch may skip changes if it says so. A new range begins after them.
                if (changes.Current.Missed)
                {
                    Record();
                    after = changes.Current.Position;
                    positions = [];
                }
                else
                {
                    positions.Add(changes.Current.Position);
                }

                through = changes.Current.Position;
            }

            return positions.Count > 0;
        }

        void Record() => client.History.Add(new WatchLog(client.Name, path, after, through, positions));
    }

    /// <summary>Reads the node with a watch again and again, and restores the watch after each reconnect.</summary>
    public static async Task RunZooKeeperAsync(WorkloadClient client)
    {
        await using var api = new ZooKeeperApi(client.Cluster, client.Cluster.Application);
        var path = client.Set.Node.Name;
        (ZkConnection Connection, ZkReply Reply)? previous = null;
        await client.RepeatAsync(() => client.TryAsync(ReadAsync));

        async Task<bool> ReadAsync()
        {
            if (Random.Shared.OneIn(20))
            {
                await api.DisconnectAsync();
            }

            var connection = await api.ConnectAsync();
            if (previous?.Connection.Session.SessionId != connection.Session.SessionId)
            {
                previous = null; // The session has expired, and its watch with it.
            }
            else if (previous.Value.Connection != connection)
            {
                await api.SendAsync(
                    ZkRequest.SetWatches(previous.Value.Reply.Zxid, data: [path], exists: [], children: [])
                );
            }

            var reply = await api.SendAsync(ZkRequest.GetData(path, watch: true));

            // An event that arrived after the reply belongs to the new watch, and stays in the queue.
            var fired = false;
            while (connection.Events.TryPeek(out var next) && next.Order < reply.Order)
            {
                fired = connection.Events.TryRead(out _);
            }

            if (previous is { Reply: var first })
            {
                client.History.Add(new OneTimeWatch(client.History.Now, first.Stat.Version, reply.Stat.Version, fired));
            }

            previous = (connection, reply);
            return true;
        }
    }
}
