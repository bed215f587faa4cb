using System.Text;

namespace Ordo.FaultInjector;

/// <summary>Reads the topic from its beginning, until it has caught up after the faults.</summary>
internal static class ConsumerWorkloads
{
    /// <summary>Uses one subscription, which the client library moves between members.</summary>
    public static async Task RunDotNetAsync(WorkloadClient client)
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        await using var messages = api
            .Client.GetTopic(client.Set.Topic.Name)
            .ReadAsync(from: 1, client.Set.Aborted)
            .GetAsyncEnumerator();
        await ConsumeAsync(client, api, async deliveries =>
        {
            await messages.MoveNextAsync();
            deliveries.Add(new Delivery(messages.Current.Offset, messages.Current.Text));
        });
    }

    /// <summary>Reads each page from a random member, with the cursor of the previous page.</summary>
    public static async Task RunHttpAsync(WorkloadClient client)
    {
        await using var api = new HttpApi(client.Cluster, client.Cluster.Application);
        var cursor = "1";
        await ConsumeAsync(client, api, async deliveries =>
        {
            await client.Set.PauseAsync();
            await RequestErrors.TryAsync(() => ReadPageAsync(deliveries));
        });

        async Task ReadPageAsync(List<Delivery> deliveries)
        {
            var page = await api.GetAsync($"/v1/topics/{client.Set.Topic.Name}/messages?from={cursor}");
            foreach (var message in page["messages"]!.AsArray())
            {
                var text = (string?)message!["data"]
                    ?? Encoding.UTF8.GetString(Convert.FromBase64String((string)message["base64"]!));
                deliveries.Add(new Delivery((long)message["offset"]!, text));
            }

            cursor = (string)page["cursor"]!;
        }
    }

    /// <summary>Repeatedly looks up the last offset, and receives the messages up to there.</summary>
    private static async Task ConsumeAsync(WorkloadClient client, IApi api, Func<List<Delivery>, Task> receive)
    {
        List<Delivery> deliveries = [];
        double completeAsOf = 0;
        try
        {
            await client.RepeatAsync(async () =>
            {
                var end = await client.ReadUntilSuccessAsync(api, client.Set.Topic);
                while (deliveries.LastOrDefault().Offset < end.Reply.Value)
                {
                    await receive(deliveries);
                }

                completeAsOf = end.Start;
                return true;
            });
        }
        finally
        {
            client.History.Add(new ConsumerLog(client.Name, client.Set.Topic.Name, deliveries, completeAsOf));
        }
    }
}
