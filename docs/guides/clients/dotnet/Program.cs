// Requests IDs from Ordo singly, as a range, with an idempotency key, and in bulk. Usage: Next [COUNT]
using Ordo.Client;

var endpoints = Environment.GetEnvironmentVariable("ORDO_SERVER") ?? "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430";
await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = endpoints.Split(',') });
var orders = client.GetSequence("orders");
try
{
    Console.WriteLine($"one: {await orders.NextAsync()}");

    var range = await orders.NextRangeAsync(10);
    Console.WriteLine($"ten: {range.First} to {range.Last}");

    Console.WriteLine(
        $"by key: {await orders.NextAsync(idempotencyKey: "order-4711")} and again {await orders.NextAsync(idempotencyKey: "order-4711")}"
    );

    // Concurrent calls share a stream and a session. If a member fails, the client retries the pending requests on
    // another member, and each takes effect once.
    var count = int.Parse(args.FirstOrDefault() ?? "1000");
    var ids = new HashSet<long>();
    foreach (var batch in Enumerable.Range(0, count).Chunk(1000))
    {
        ids.UnionWith(await Task.WhenAll(batch.Select(_ => orders.NextAsync().AsTask())));
    }

    Console.WriteLine($"over a stream: {ids.Count} ids, {ids.Min()} to {ids.Max()}");

    await orders.NextRangeAsync(2, idempotencyKey: "order-4711");
}
catch (OrdoRejectedException rejection) // The request had no effect, and a retry would fail too.
{
    Console.WriteLine($"rejected: {rejection.ErrorCode}: {rejection.Message}");
}
catch (OrdoUnavailableException failure) // The request had no effect, so it is safe to retry.
{
    await Console.Error.WriteLineAsync($"Unavailable: {failure.Message}");
    return 1;
}
catch (OrdoOutcomeUnknownException failure) // The request may have taken effect. Retry with the same key.
{
    await Console.Error.WriteLineAsync($"OutcomeUnknown: {failure.Message}");
    return 1;
}

return 0;
