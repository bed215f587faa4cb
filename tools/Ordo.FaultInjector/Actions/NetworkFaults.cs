namespace Ordo.FaultInjector;

internal static class NetworkFaults
{
    private const int AllPackets = 100;

    public static async Task PartitionAsync(ActionContext context)
    {
        var start = context.Now;
        var cut = Cut.Pick(context);
        await Network.DropAsync(cut.BothDirections, AllPackets, () => Task.Delay(context.PickDuration()));
        context.Record("partition", $"both ways, {cut}", start);
    }

    public static async Task PartitionOneWayAsync(ActionContext context)
    {
        var start = context.Now;
        var cut = context.Random.OneIn(2) ? Cut.Pick(context) : Cut.Pick(context).Reverse();
        await Network.DropAsync(cut.Links, AllPackets, () => Task.Delay(context.PickDuration()));
        context.Record("partition", $"one way, {cut}", start);
    }

    /// <summary>Cuts and restores the same links at intervals that are close to the election timeout.</summary>
    public static async Task FlapAsync(ActionContext context)
    {
        var start = context.Now;
        var cut = Cut.Pick(context);
        for (var remaining = context.Random.Next(2, 5); remaining > 0; remaining--)
        {
            await Network.DropAsync(cut.BothDirections, AllPackets, () =>
                Task.Delay(context.Random.Milliseconds(100, 800))
            );
            await Task.Delay(context.Random.Milliseconds(50, 400));
        }

        context.Record("partition", $"flapping, {cut}", start);
    }

    /// <summary>
    /// Restarts a member that only the clients can reach, so that they meet it with an outdated state.
    /// </summary>
    public static async Task RestartInIsolationAsync(ActionContext context)
    {
        var start = context.Now;
        var host = context.ShuffleHosts()[0];
        var others = context.Cluster.Hosts.Concat(context.Cluster.EtcdHosts).Except([host]);
        var cut = new Cut([host.Address], [.. others.Select(other => other.Address)]);
        await Network.DropAsync(cut.BothDirections, AllPackets, async () =>
        {
            await ProcessFaults.KillAsync(context, host, () => Task.CompletedTask);

            // The wait is limited, because another fault can keep the member from starting.
            var limit = Task.Delay(TimeSpan.FromSeconds(8));
            while (!host.Server.HasStarted && !limit.IsCompleted)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50));
            }

            await Task.Delay(context.PickDuration());
        });
        context.Record("partition", $"during a restart, {cut}", start);
    }

    public static async Task LosePacketsAsync(ActionContext context)
    {
        var start = context.Now;
        var cut = Cut.Pick(context);
        var percent = context.Random.Next(5, 50);
        await Network.DropAsync(cut.BothDirections, percent, () => Task.Delay(context.PickDuration()));
        context.Record("packet loss", $"{percent}%, {cut}", start);
    }

    /// <summary>The links from one group of addresses to another.</summary>
    private sealed record Cut(List<string> From, List<string> To)
    {
        public IEnumerable<(string, string)> Links => From.SelectMany(_ => To, (from, to) => (from, to));

        public IEnumerable<(string, string)> BothDirections => Links.Concat(Reverse().Links);

        public static Cut Pick(ActionContext context)
        {
            var addresses = context.ShuffleHosts(includeEtcd: true).ConvertAll(host => host.Address);
            var size = context.Random.Next(1, (addresses.Count / 2) + 1);
            var cut = new Cut(addresses[..size], addresses[size..]);

            // Sometimes one host still reaches both sides.
            if (cut.To.Count > 1 && context.Random.OneIn(4))
            {
                cut.To.RemoveAt(0);
            }

            // Usually the clients reach both sides, so that they can notice stale replies.
            if (context.Random.OneIn(3))
            {
                context.Random.Pick(cut.From, cut.To).Add(Network.ClientAddress);
            }

            return cut;
        }

        public Cut Reverse() => new(To, From);

        public override string ToString() => $"{string.Join(' ', From)} to {string.Join(' ', To)}";
    }
}
