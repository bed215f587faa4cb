// Messages over Ordo in .NET: published, published by key, read again, and read live.
using Ordo.Client;

var endpoints = Environment.GetEnvironmentVariable("ORDO_SERVER") ?? "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430";
await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = endpoints.Split(',') });
var rates = client.GetTopic("rates");
Console.WriteLine($"published: {await rates.PublishAsync("EUR 1.08")}");
Console.WriteLine(
    $"by key: {await rates.PublishAsync("EUR 1.09", idempotencyKey: "rate-2")} and again {await rates.PublishAsync("EUR 1.09", idempotencyKey: "rate-2")}"
);

// It begins with the first message that is kept, and then waits for new ones, whichever members die meanwhile.
await foreach (var message in rates.ReadAsync())
{
    Console.WriteLine($"read: {message.Offset} {message.Text}");
    if (message.Offset == 2)
    {
        await rates.PublishAsync("EUR 1.10"); // The reading goes on with it.
    }
    else if (message.Offset == 3)
    {
        break;
    }
}
