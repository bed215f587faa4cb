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
        var orders = client.Sequence("orders");

        long id = await orders.NextAsync();
        IdRange block = await orders.NextAsync(100); // these hundred follow each other
        long invoice = await orders.NextAsync(key: "invoice-2026-0042"); // the same key, the same id: from any process, for 7 days
        #endregion
        Assert.NotEqual(id + block.First, invoice);
    }

    public static void Services(WebApplicationBuilder builder)
    {
        #region Dependency injection
        builder.Services.AddOrdoClient();
        builder.Services.AddHealthChecks().AddOrdo();
        #endregion
    }

    #region In a service
    public sealed class Invoices(IOrdoClient ordo)
    {
        private readonly ISequence _numbers = ordo.Sequence("invoices", mustExist: true);

        public async Task<long> NumberOfAsync(string order, CancellationToken cancellation) =>
            await _numbers.NextAsync(key: order, cancellation);
    }
    #endregion

    public static void Keyed(WebApplicationBuilder builder)
    {
        #region Several clusters
        builder.Services.AddKeyedOrdoClient("eu").AddKeyedOrdoClient("us");
        builder.Services.AddHealthChecks().AddOrdo("ordo-eu", serviceKey: "eu").AddOrdo("ordo-us", serviceKey: "us");
        #endregion
    }

    #region By key of the service
    public sealed class Orders([FromKeyedServices("eu")] IOrdoClient ordo)
    {
        public ValueTask<long> NextAsync(CancellationToken cancellation) =>
            ordo.Sequence("orders").NextAsync(cancellation);
    }
    #endregion

    public static async Task<long?> FailuresAsync(ISequence orders, string order)
    {
        #region Failures
        try
        {
            return await orders.NextAsync(key: order);
        }
        catch (OrdoRefusedException refused) when (refused.Refusal == OrdoRefusal.Exhausted)
        {
            throw; // Nothing happened, and asking again changes nothing.
        }
        catch (OrdoNotDoneException)
        {
            return null; // Nothing happened: ask again when you like.
        }
        catch (OrdoUnknownException)
        {
            return null; // It may have happened: ask again with the same key, and get what the first request got.
        }
        #endregion
    }

    public static async Task CancellationAsync(ISequence orders, Action<IdRange> keep, CancellationToken cancellation)
    {
        #region Cancellation
        try
        {
            await orders.NextAsync(10, cancellationToken: cancellation);
        }
        catch (OrdoCanceledException canceled) // The request had left.
        {
            IdRange nobodys = await canceled.Outcome; // or OrdoNotDoneException, or OrdoUnknownException
            keep(nobodys);
        }
        catch (OperationCanceledException) // It had not: no id was taken.
        { }
        #endregion
    }

    public static async Task ReadsAsync(IOrdoClient client)
    {
        #region Creating and reading
        var tickets = client.Sequence("tickets");
        await tickets.CreateAsync(start: 1000, step: 10, keyRetention: TimeSpan.FromDays(30));

        SequenceInfo? now = await tickets.GetAsync(); // covers everything acknowledged before
        SequenceInfo? here = await tickets.GetAsync(ReadLevel.Local); // what one member has, at once
        IdRange? got = await tickets.GetKeyAsync("ticket-17"); // null: nobody used that key
        await foreach (var sequence in client.ListSequencesAsync())
        {
            Console.WriteLine($"{sequence.Name}: {sequence.Last}");
        }
        #endregion
        Assert.Equal((990L, 990L, null), (now!.Last, here!.Last, got));
    }

#pragma warning disable CA2016 // Shown short: the token ends the reading.
    public static async Task MessagesAsync(
        IOrdoClient client,
        byte[] bread,
        byte[] butter,
        CancellationToken cancellation
    )
    {
        #region Messages
        var prices = client.Topic("prices");
        long offset = await prices.PublishAsync("EUR 1.08"); // 1, 2, 3 … without a gap
        await prices.PublishAsync([new(bread), new(butter)], key: "delivery-17"); // all or none, one behind the other, once

        await foreach (var message in prices.ReadAsync(cancellationToken: cancellation)) // from the first that is kept; then live
        {
            Console.WriteLine($"{message.Offset} {message.Text}");
        }
        #endregion
        Assert.Equal(1, offset);
    }
#pragma warning restore CA2016

    public static async Task ReaderAsync(ITopic prices, Func<TopicMessage, Task> bill, CancellationToken cancellation)
    {
        #region Messages, read under a name
        await foreach (var message in prices.ReadAsync(@as: "billing", cancellation)) // goes on where a reader of this name left off, in any process
        {
            await bill(message); // done with when the next one is asked for: after a crash the last messages may come again
        }
        #endregion
    }

    public static async Task OwnPlaceAsync(
        ITopic prices,
        DbConnection database,
        Func<Task<TopicPlace>> loadPlace,
        Func<TopicMessage, DbTransaction, Task> bill,
        Func<TopicPlace, DbTransaction, Task> savePlace,
        CancellationToken cancellation
    )
    {
        #region Messages, and a place kept in a database
        await foreach (var message in prices.ReadAsync(from: await loadPlace(), cancellation)) // new TopicPlace() at first
        {
            await using var transaction = await database.BeginTransactionAsync(cancellation);
            await bill(message, transaction);
            await savePlace(message.Next, transaction); // two numbers: the next offset, and the topic's id
            await transaction.CommitAsync(cancellation); // both, or neither
        }
        #endregion
    }

    #region Your own state
    public sealed record Counted(string Name, int By);

    public sealed class Counts : IReplicated<Counted, int>
    {
        public Dictionary<string, int> All { get; } = [];

        public int Apply(Counted command) => All[command.Name] = All.GetValueOrDefault(command.Name) + command.By; // no clock, no chance, no I/O
    }
    #endregion

    public static async Task ReplicaAsync(IOrdoClient client)
    {
        #region Your own state, joined
        await using var counts = await client.Topic("counts").JoinAsync<Counts>(); // in a host: services.AddReplica<Counts>("counts")
        int now = await counts.SubmitAsync(new Counted("visits", 1)); // applied in every process; gives back what applying it here returned
        int seen = counts.Read(state => state.All["visits"]); // from this process's own memory
        await counts.SyncAsync(); // and now it covers everything acknowledged anywhere before
        #endregion
        Assert.Equal((1, 1), (now, seen));
    }
}
