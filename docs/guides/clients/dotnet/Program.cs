// Ids from Ordo in .NET: one, a block, one by key, and many at once. Next [how many at once]
using Ordo.Client;

var endpoints = Environment.GetEnvironmentVariable("ORDO_SERVER") ?? "127.0.0.1:7410,127.0.0.1:7420,127.0.0.1:7430";
await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = endpoints.Split(',') });
var orders = client.GetSequence("orders");
try
{
    Console.WriteLine($"one: {await orders.NextAsync()}");

    var range = await orders.NextAsync(10);
    Console.WriteLine($"ten: {range.First} to {range.Last}");

    Console.WriteLine(
        $"by key: {await orders.NextAsync(idempotencyKey: "order-4711")} and again {await orders.NextAsync(idempotencyKey: "order-4711")}"
    );

    // Callers that ask at the same time share a stream and a session: when a member fails, what it left open is asked
    // again elsewhere, and counts once.
    var count = int.Parse(args.FirstOrDefault() ?? "1000");
    var ids = new HashSet<long>();
    foreach (var batch in Enumerable.Range(0, count).Chunk(1000))
    {
        ids.UnionWith(await Task.WhenAll(batch.Select(_ => orders.NextAsync().AsTask())));
    }

    Console.WriteLine($"over a stream: {ids.Count} ids, {ids.Min()} to {ids.Max()}");

    await orders.NextAsync(2, idempotencyKey: "order-4711");
}
catch (OrdoRejectedException rejection) // Nothing happened, and the same call is rejected again.
{
    Console.WriteLine($"rejected: {rejection.ErrorCode}: {rejection.Message}");
}
catch (OrdoUnavailableException failure) // Nothing happened; ask again when you like.
{
    await Console.Error.WriteLineAsync($"Unavailable: {failure.Message}");
    return 1;
}
catch (OrdoOutcomeUnknownException failure) // It may have happened, or may still happen: ask again with the same key.
{
    await Console.Error.WriteLineAsync($"OutcomeUnknown: {failure.Message}");
    return 1;
}

return 0;
