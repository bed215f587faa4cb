using System.Data.Common;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Client.Tests.Readme;

/// <summary>The C# of the package's README: each region is a block there, word for word.</summary>
internal static class ReadmeSamples
{
    public static async Task QuickStartAsync()
    {
        #region Quick start
        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = ["127.0.0.1:7410"] });
        var orders = client.GetSequence("orders");

        long id = await orders.NextAsync();
        IdRange block = await orders.NextAsync(100); // these hundred follow each other
        long invoice = await orders.NextAsync(idempotencyKey: "invoice-2026-0042"); // the same key, the same id: from any process, for 7 days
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

    public static void RegisterKeyedClients(WebApplicationBuilder builder)
    {
        #region Several clusters
        builder.Services.AddKeyedOrdoClient("eu").AddKeyedOrdoClient("us");
        builder.Services.AddHealthChecks().AddOrdo("ordo-eu", serviceKey: "eu").AddOrdo("ordo-us", serviceKey: "us");
        #endregion
    }

    #region By key of the service
    public sealed class OrderService([FromKeyedServices("eu")] IOrdoClient ordo)
    {
        public ValueTask<long> NextAsync(CancellationToken cancellationToken) =>
            ordo.GetSequence("orders").NextAsync(cancellationToken);
    }
    #endregion

    public static async Task<long?> HandleFailuresAsync(ISequence orders, string orderId)
    {
        #region Failures
        try
        {
            return await orders.NextAsync(idempotencyKey: orderId);
        }
        catch (OrdoRejectedException rejected) when (rejected.ErrorCode == OrdoErrorCode.SequenceExhausted)
        {
            throw; // Nothing happened, and asking again changes nothing.
        }
        catch (OrdoUnavailableException)
        {
            return null; // Nothing happened: ask again when you like.
        }
        catch (OrdoOutcomeUnknownException)
        {
            return null; // It may have happened: ask again with the same key, and get what the first request got.
        }
        #endregion
    }

    public static async Task HandleCancellationAsync(
        ISequence orders,
        Action<IdRange> saveUnusedIds,
        CancellationToken cancellationToken
    )
    {
        #region Cancellation
        try
        {
            await orders.NextAsync(10, cancellationToken: cancellationToken);
        }
        catch (OrdoCanceledException canceled) // The request had left.
        {
            IdRange unusedIds = await canceled.Outcome; // or an OrdoException
            saveUnusedIds(unusedIds);
        }
        catch (OperationCanceledException) // It had not: no id was taken.
        { }
        #endregion
    }

    public static async Task CreateAndReadSequenceAsync(IOrdoClient client)
    {
        #region Creating and reading
        var tickets = client.GetSequence("tickets");
        await tickets.CreateAsync(start: 1000, step: 10, keyRetention: TimeSpan.FromDays(30));

        SequenceInfo? latest = await tickets.GetAsync(); // covers everything acknowledged before
        SequenceInfo? local = await tickets.GetAsync(ReadLevel.Local); // what one member has, at once
        IdRange? issued = await tickets.GetByIdempotencyKeyAsync("ticket-17"); // null: nobody used that key
        await foreach (var sequence in client.ListSequencesAsync())
        {
            Console.WriteLine($"{sequence.Name}: {sequence.LastId}");
        }
        #endregion
        Assert.Equal((990L, 990L, null), (latest!.LastId, local!.LastId, issued));
    }

#pragma warning disable CA2016 // Shown short: the token ends the reading.
    public static async Task PublishAndReadAsync(
        IOrdoClient client,
        byte[] firstPayload,
        byte[] secondPayload,
        CancellationToken cancellationToken
    )
    {
        #region Messages
        var prices = client.GetTopic("prices");
        long offset = await prices.PublishAsync("EUR 1.08"); // 1, 2, 3 … without a gap
        await prices.PublishAsync([new(firstPayload), new(secondPayload)], idempotencyKey: "delivery-17"); // all or none, one behind the other, once

        await foreach (var message in prices.ReadAsync(cancellationToken: cancellationToken)) // from the first that is kept; then live
        {
            Console.WriteLine($"{message.Offset} {message.Text}");
        }
        #endregion
        Assert.Equal(1, offset);
    }

    public static async Task<long?> PublishAtExpectedOffsetAsync(ITopic prices, long lastSeenOffset)
    {
        #region ExpectedOffset
        try
        {
            // Succeeds only if nobody has published since the message that this process saw last.
            return await prices.PublishAsync("EUR 1.09", expectedOffset: lastSeenOffset + 1);
        }
        catch (OrdoRejectedException rejected) when (rejected.ErrorCode == OrdoErrorCode.OffsetMismatch)
        {
            return null; // Nothing was published. Read the newer messages, and decide again.
        }
        #endregion
    }
#pragma warning restore CA2016

    public static async Task ReadAsConsumerAsync(
        ITopic prices,
        Func<TopicMessage, Task> processMessage,
        CancellationToken cancellationToken
    )
    {
        #region Messages, read under a name
        await foreach (var message in prices.ReadAsync(consumer: "billing", cancellationToken)) // goes on where a reader of this name left off, in any process
        {
            await processMessage(message); // done with when the next one is asked for: after a crash the last messages may come again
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
        #region Messages, and a place kept in a database
        await foreach (var message in prices.ReadAsync(from: await loadCursor(), cancellationToken)) // new TopicCursor() at first
        {
            await using var transaction = await database.BeginTransactionAsync(cancellationToken);
            await processMessage(message, transaction);
            await saveCursor(message.NextCursor, transaction); // two numbers: the next offset, and the topic's id
            await transaction.CommitAsync(cancellationToken); // both, or neither
        }
        #endregion
    }

    public static async Task TrimAsync(IOrdoClient client)
    {
        #region Trimming
        TopicInfo trimmed = await client.GetTopic("prices").TrimAsync(before: new TopicCursor(1000));
        Console.WriteLine($"The topic now starts at offset {trimmed.FirstOffset}.");
        #endregion
    }

    #region Your own state
    public sealed record Increment(string Name, int Amount);

    public sealed class Counters : IReplicatedState<Increment, int>
    {
        public Dictionary<string, int> Values { get; } = [];

        public int Apply(Increment command) =>
            Values[command.Name] = Values.GetValueOrDefault(command.Name) + command.Amount; // no clock, no chance, no I/O
    }
    #endregion

    public static async Task JoinReplicaAsync(IOrdoClient client)
    {
        #region Your own state, joined
        await using var counters = await client.GetTopic("counts").JoinAsync<Counters>(); // in a host: services.AddReplica<Counters>("counts")
        int newValue = await counters.SubmitAsync(new Increment("visits", 1)); // applied in every process; gives back what applying it here returned
        int localValue = counters.Read(state => state.Values["visits"]); // from this process's own memory
        await counters.SyncAsync(); // and now it covers everything acknowledged anywhere before
        #endregion
        Assert.Equal((1, 1), (newValue, localValue));
    }

    public static async Task CreateRegisterAsync(IOrdoClient client)
    {
        #region Creating a register
        var format = new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year);
        await client.GetSequence("invoices").CreateAsync(format);
        #endregion
    }

    public static async Task ArchiveAsync(IOrdoClient client, Func<IReadOnlyList<RegisterEntry>, Task> saveDurably)
    {
        #region Registers
        var invoices = client.GetSequence("invoices");
        await invoices.ClosePeriodAsync("2025");

        ulong position = 0;
        await foreach (var page in invoices.ReadRegisterAsync(new RegisterFilter { Period = "2025" }))
        {
            await saveDurably(page.Entries);
            position = page.Position;
        }

        await invoices.ArchiveAsync(position, "2025"); // rejected if a number was voided after the read
        #endregion
    }

    public static async Task AdministerAsync(IOrdoClient client, string endpoint, Func<string, Task> saveToken)
    {
        #region Administration
        var adminToken = OrdoAdmin.GenerateToken();
        await saveToken(adminToken); // The cluster keeps only its hash.
        await client.Admin.GrantAsync("admin", new UserPermissions { Admin = [""] }, adminToken);

        await using var admin = new OrdoClient(new OrdoClientOptions { Endpoints = [endpoint], Token = adminToken });
        var shopToken = OrdoAdmin.GenerateToken();
        await saveToken(shopToken);
        await admin.Admin.GrantAsync("shop", new UserPermissions { Write = ["shop."] }, shopToken);

        await using var backup = File.Create("ordo.backup");
        await admin.Admin.BackupAsync(backup);
        #endregion
    }
}
