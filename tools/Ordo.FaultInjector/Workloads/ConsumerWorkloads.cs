using System.Text;

namespace Ordo.FaultInjector;

/// <summary>Reads a topic from its beginning, until it has caught up after the faults.</summary>
internal static class ConsumerWorkloads
{
    /// <summary>Uses one subscription, which the client library moves between members.</summary>
    public static async Task RunDotNetAsync(WorkloadClient client, Counter topic)
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        await using var messages = api
            .Client.GetTopic(topic.Name)
            .WatchAsync(start: 1, cancellationToken: client.Set.Aborted)
            .GetAsyncEnumerator();
        await ConsumeAsync(client, topic, api, lags: false, async deliveries =>
        {
            await messages.MoveNextAsync();
            deliveries.Add(new Delivery(messages.Current.Offset, messages.Current.Text));
        });
    }

    /// <summary>Reads each page from a random member, with the cursor of the previous page.</summary>
    /// <param name="lags">Whether to stay in the middle of the topic, which is on disk, until the faults end.</param>
    public static async Task RunHttpAsync(WorkloadClient client, Counter topic, bool lags = false)
    {
        await using var api = new HttpApi(client.Cluster, client.Cluster.Application);
        var cursor = "offset=1";
        await ConsumeAsync(client, topic, api, lags, async deliveries =>
        {
            await client.Set.PauseAsync();
            await client.TryAsync(() => ReadPageAsync(deliveries));
        });

        async Task<bool> ReadPageAsync(List<Delivery> deliveries)
        {
            var limit = lags && !client.Set.IsStopping ? "&limit=50" : "";
            var page = await api.GetAsync($"/v1/topics/{topic.Name}/messages?{cursor}{limit}");
            foreach (var message in page["messages"]!.AsArray())
            {
                var text = (string?)message!["data"]
                    ?? Encoding.UTF8.GetString(Convert.FromBase64String((string)message["dataBase64"]!));
                deliveries.Add(new Delivery((long)message["offset"]!, text));
            }

            cursor = $"offset={page["nextOffset"]}&topicId={page["topicId"]}";
            return true;
        }
    }

    /// <summary>Repeatedly looks up the last offset, and receives the messages up to there.</summary>
    private static async Task ConsumeAsync(
        WorkloadClient client,
        Counter topic,
        IApi api,
        bool lags,
        Func<List<Delivery>, Task> receive
    )
    {
        List<Delivery> deliveries = [];
        double completeAsOf = 0;
        try
        {
            await client.RepeatAsync(async () =>
            {
                var end = await client.UntilSuccessAsync(() => client.ReadAsync(api, topic));
                var staysBehind = lags && !client.Set.IsStopping;
                var lastOffset = staysBehind ? end.Reply.Value / 2 : end.Reply.Value;
                while (deliveries.LastOrDefault().Offset < lastOffset)
                {
                    await receive(deliveries);
                }

                completeAsOf = staysBehind ? 0 : end.Start;
                return true;
            });
        }
        finally
        {
            client.History.Add(new ConsumerLog(client.Name, topic.Name, deliveries, completeAsOf));
        }
    }
}
