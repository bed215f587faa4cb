// Publishes messages, retries with an idempotency key, reads the topic, and waits for a new message.
using Ordo.Client;

var endpoints = Environment.GetEnvironmentVariable("ORDO_SERVER") ?? "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430";
await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = endpoints.Split(',') });
var rates = client.GetTopic("rates");
Console.WriteLine($"published: {await rates.PublishAsync("EUR 1.08")}");
Console.WriteLine(
    $"by key: {await rates.PublishAsync("EUR 1.09", idempotencyKey: "rate-2")} and again {await rates.PublishAsync("EUR 1.09", idempotencyKey: "rate-2")}"
);

// Starts at the oldest retained message, and then waits for new ones. The read continues if a member fails.
await foreach (var message in rates.WatchAsync())
{
    Console.WriteLine($"read: {message.Offset} {message.Text}");
    if (message.Offset == 2)
    {
        await rates.PublishAsync("EUR 1.10"); // The loop receives this message next.
    }
    else if (message.Offset == 3)
    {
        break;
    }
}
