using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Appends to a replicated list. It rejoins regularly, which loads the list from a checkpoint.</summary>
internal static class ReplicaWorkload
{
    private const int MaxWritesPerJoin = 200;

    public static async Task RunAsync(WorkloadClient client)
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        var topic = api.Client.GetTopic(client.Set.ReplicaTopic.Name);
        await client.RepeatAsync(() => client.TryAsync(() => JoinAndWriteAsync(client, topic)));
    }

    private static async Task<bool> JoinAndWriteAsync(WorkloadClient client, ITopic topic)
    {
        var options = new ReplicaOptions { CheckpointInterval = 100 };
        await using var replica = await topic.JoinAsync<ReplicatedList>(options, client.Set.Aborted);
        var hasWritten = false;
        for (var count = 0; count < MaxWritesPerJoin && !(hasWritten && client.Set.IsStopping); count++)
        {
            var write = new Write(client.Set.ReplicaTopic, HasKey: Random.Shared.OneIn(2));
            var attempt = await client.RecordAsync(new Attempt(client.Name, topic.Name, write.Id), async () =>
                new Reply(await replica.SubmitAsync(write.Id, write.Key))
            );
            hasWritten |= attempt.Outcome == Outcome.Ok;
            await client.Set.PauseAsync();
        }

        var syncStart = client.History.Now;
        await replica.SyncAsync(client.Set.Aborted);
        var deliveries = replica.Read(list => list.Items.Select((id, index) => new Delivery(index + 1, id)).ToList());
        client.History.Add(new ConsumerLog(client.Name, topic.Name, deliveries, syncStart));
        return hasWritten;
    }

    private sealed class ReplicatedList : IReplicatedState<string, long>
    {
        public List<string> Items { get; } = [];

        public long Apply(string command)
        {
            Items.Add(command);
            return Items.Count;
        }
    }
}
