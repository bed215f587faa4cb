using System.Data.Common;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Client.Tests.Readme;

/// <summary>The samples in the package's README. Each region must match its code block exactly.</summary>
internal static class ReadmeSamples
{
    public static async Task QuickStartAsync()
    {
        #region Quick start
        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = ["127.0.0.1:7410"] });
        var orders = client.GetSequence("orders");

        long id = await orders.NextAsync();
        IdRange block = await orders.NextRangeAsync(100); // 100 consecutive IDs.

        // For 7 days, the same key returns the same ID in any process.
        long invoice = await orders.NextAsync(idempotencyKey: "invoice-2026-0042");
        #endregion
        Assert.NotEqual(id + block.First, invoice);
    }

    public static void RegisterClient(WebApplicationBuilder builder)
    {
        #region Dependency injection
        builder.Services.AddOrdoClient();
        builder.Services.AddHealthChecks().AddOrdo();
        #endregion
    }

    #region In a service
    public sealed class InvoiceService(IOrdoClient ordo)
    {
        private readonly ISequence _numbers = ordo.GetSequence("invoices", mustExist: true);

        public async Task<long> GetInvoiceNumberAsync(string orderId, CancellationToken cancellationToken) =>
            await _numbers.NextAsync(idempotencyKey: orderId, cancellationToken);
    }
    #endregion

    public static async Task<long?> HandleFailuresAsync(ISequence orders, string orderId)
    {
        #region Failures
        try
        {
            return await orders.NextAsync(idempotencyKey: orderId);
        }
        catch (OrdoRejectedException rejected) when (rejected.ErrorCode == OrdoErrorCode.Exhausted)
        {
            throw; // The request had no effect, and a retry would fail too.
        }
        catch (OrdoUnavailableException)
        {
            return null; // The request had no effect, so it is safe to retry.
        }
        catch (OrdoOutcomeUnknownException)
        {
            return null; // The request may have taken effect. Retry with the same key to get its ID.
        }
        #endregion
    }

#pragma warning disable CA2016 // For brevity, the sample passes the token only to WatchAsync.
    public static async Task PublishAndWatchAsync(
        IOrdoClient client,
        byte[] firstPayload,
        byte[] secondPayload,
        CancellationToken cancellationToken
    )
    {
        #region Messages
        var prices = client.GetTopic("prices");
        long offset = await prices.PublishAsync("EUR 1.08"); // Offsets start at 1 and have no gaps.

        // A batch is atomic and gets consecutive offsets. The key makes a retry safe.
        await prices.PublishAsync([new(firstPayload), new(secondPayload)], idempotencyKey: "delivery-17");

        // Starts at the oldest retained message, and then waits for new ones.
        await foreach (var message in prices.WatchAsync(cancellationToken: cancellationToken))
        {
            Console.WriteLine($"{message.Offset} {message.Text}");
        }
        #endregion
        Assert.Equal(1, offset);
    }
#pragma warning restore CA2016

    public static async Task ReadAsConsumerAsync(
        ITopic prices,
        Func<TopicMessage, Task> processMessage,
        CancellationToken cancellationToken
    )
    {
        #region Consumers
        // Resumes at the offset that the cluster has stored for this consumer.
        await foreach (var message in prices.GetConsumer("billing").ConsumeAsync(cancellationToken))
        {
            // Requesting the next message acknowledges this one. After a crash, recent messages may be repeated.
            await processMessage(message);
        }
        #endregion
    }

    public static async Task ReadWithStoredCursorAsync(
        ITopic prices,
        DbConnection database,
        Func<Task<TopicCursor>> loadCursor,
        Func<TopicMessage, DbTransaction, Task> processMessage,
        Func<TopicCursor, DbTransaction, Task> saveCursor,
        CancellationToken cancellationToken
    )
    {
        #region Cursor stored in a database
        // On the first run, loadCursor returns new TopicCursor().
        await foreach (
            var message in prices.WatchAsync(start: await loadCursor(), cancellationToken: cancellationToken)
        )
        {
            await using var transaction = await database.BeginTransactionAsync(cancellationToken);
            await processMessage(message, transaction);
            await saveCursor(message.NextCursor, transaction); // A cursor holds the next offset and the topic ID.
            await transaction.CommitAsync(cancellationToken); // Commits the changes and the cursor together.
        }
        #endregion
    }

    #region Your own state
    public sealed record Increment(string Name, int Amount);

    public sealed class Counters : IReplicatedState<Increment, int>
    {
        public Dictionary<string, int> Values { get; } = [];

        // Apply must be deterministic. Do not use clocks, random numbers or I/O.
        public int Apply(Increment command) =>
            Values[command.Name] = Values.GetValueOrDefault(command.Name) + command.Amount;
    }
    #endregion

    public static async Task JoinReplicaAsync(IOrdoClient client)
    {
        #region Joining a replica
        // With dependency injection, use services.AddOrdoReplica<Counters>("counts") instead.
        await using var counters = await client.GetTopic("counts").JoinAsync<Counters>();

        // Every replica applies the command. The result comes from the local replica.
        int newValue = await counters.SubmitAsync(new Increment("visits", 1));
        int localValue = counters.Read(state => state.Values["visits"]); // Reads local memory.
        await counters.SyncAsync(); // Waits until this replica has applied every acknowledged command.
        #endregion
        Assert.Equal((1, 1), (newValue, localValue));
    }

    public static async Task ExportAndTrimAsync(
        IOrdoClient client,
        Func<IReadOnlyList<RegisterEntry>, Task> saveDurably
    )
    {
        #region Registers
        var invoices = client.GetSequence("invoices");
        await invoices.ClosePeriodAsync("2025");

        await foreach (var page in invoices.ListEntryPagesAsync(new RegisterFilter { Period = "2025" }))
        {
            await saveDurably(page.Entries);
        }

        await invoices.TrimAsync(throughPeriod: "2025"); // This also deletes all earlier periods.
        #endregion
    }
}
