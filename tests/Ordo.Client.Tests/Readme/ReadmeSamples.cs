using System.Text.Json;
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

    #region A message of the state
    public sealed record Entry(long Amount = 0, long Total = 0, long Next = 0);
    #endregion

    public static async Task BuildStateAsync(ITopic topic)
    {
        #region State from a topic
        // A message has either an amount to add, or the total of all messages before the offset Next.
        var (total, next) = (0L, 1L);
        var first = (await topic.GetAsync())?.FirstOffset ?? 1;
        if (first > 1)
        {
            // The first changes were trimmed. Start from a total whose later messages all still exist.
            var saved = await topic.WatchAsync(first).Select(Parse).FirstAsync(entry => entry.Next >= first);
            (total, next) = (saved.Total, saved.Next);
        }

        await foreach (var message in topic.WatchAsync(next))
        {
            total += Parse(message).Amount;
            if (message.Offset % 1000 == 0)
            {
                // Others can publish in the meantime, so the total says where to continue. Trim only afterward.
                var state = new Entry(Total: total, Next: message.Offset + 1);
                await topic.PublishAsync(JsonSerializer.Serialize(state));
                await topic.TrimAsync(message.NextCursor);
            }
        }

        static Entry Parse(TopicMessage message) => JsonSerializer.Deserialize<Entry>(message.Text)!;
        #endregion
    }

    public static async Task ExportAndTrimAsync(
        IOrdoClient client,
        Func<IReadOnlyList<RegisterEntry>, Task> saveDurably
    )
    {
        #region Registers
        var invoices = client.GetSequence("invoices");
        await invoices.ClosePeriodsAsync(throughPeriod: "2025");

        await foreach (var page in invoices.ListEntryPagesAsync())
        {
            await saveDurably(page.Entries);
        }

        await invoices.TrimAsync(throughPeriod: "2025");
        #endregion
    }
}
