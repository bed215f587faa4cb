using System.Text;
using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

#pragma warning disable xUnit1051 // The client has its own timeout.

/// <summary>The client merges the calls that wait for its first connection, but each keeps its own result.</summary>
[Kind(TestKind.RealTime)]
public sealed class MergingContractTests : IAsyncLifetime
{
    private readonly ClientContractFixture _clients = new();

    public ValueTask InitializeAsync() => _clients.InitializeAsync();

    public ValueTask DisposeAsync() => _clients.DisposeAsync();

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Each_key_gets_one_ID_in_the_order_of_the_calls(Transport transport)
    {
        var orders = _clients.GetClient(transport).GetSequence("orders");
        await orders.CreateAsync(new SequenceOptions { Start = 0, Step = 10 });
        var range = orders.NextRangeAsync(2, "range").AsTask();

        // Each key is sent twice in a row, and again after the client's window has filled up.
        var keys = Enumerable.Range(0, 3000).Select(index => index / 2 % 1000).ToList();
        var before = keys[..5].ConvertAll(key => orders.NextAsync($"{key}").AsTask());
        var reused = orders.NextAsync("range").AsTask();
        var after = keys[5..].ConvertAll(key => orders.NextAsync($"{key}").AsTask());

        Assert.Equal(keys.Select(key => 20L + (10 * key)), await Task.WhenAll(before.Concat(after)));
        Assert.Equal(0, (await range).First);
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => reused);
        Assert.Equal(OrdoErrorCode.KeyReused, rejection.ErrorCode);
        Assert.Equal(10_020, await orders.NextAsync());
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Each_document_keeps_its_own_date_series_reference_and_error(Transport transport)
    {
        var invoices = _clients.GetClient(transport).GetSequence("invoices");
        await invoices.CreateAsync(new SequenceOptions { Format = "{series}-{yyyy}-{id}", Period = NumberPeriod.Year });
        await invoices.ClosePeriodAsync("2025");
        (string Series, int Year, string Reference, string Expected)[] documents =
        [
            ("A", 2026, "first", "A-2026-{0}"),
            ("A", 2025, "closed", $"{OrdoErrorCode.PeriodClosed}"),
            ("B", 2026, "other series", "B-2026-{0}"),
            ("A", 2026, "two\nlines", $"{OrdoErrorCode.Invalid}"),
            ("A", 2026, new string('x', 101), $"{OrdoErrorCode.Invalid}"),
            ("A", 2027, new string('ü', 100), "A-2027-{0}"),
        ];
        var rounds = Enumerable.Range(1, 50).SelectMany(round => documents, (round, document) => (round, document));

        var results = await Task.WhenAll(rounds.Select((call, index) => IssueAsync(call.document, $"{index}")));

        Assert.Equal(rounds.Select(call => call.document.Expected.Replace("{0}", $"{call.round}")), results);
        var entries = await invoices.ListEntriesAsync().ToListAsync();
        Assert.Equal(150, entries.Count);
        foreach (var entry in entries)
        {
            var index = int.Parse(entry.IdempotencyKey!);
            Assert.Equal(
                (results[index], documents[index % documents.Length].Reference),
                (entry.Number, entry.Reference)
            );
        }

        async Task<string> IssueAsync((string Series, int Year, string Reference, string) document, string key)
        {
            try
            {
                var date = new DateOnly(document.Year, 6, 1);
                return (
                    await invoices.WithSeries(document.Series).NextNumberAsync(date, key, document.Reference)
                ).Number;
            }
            catch (OrdoRejectedException rejection)
            {
                return $"{rejection.ErrorCode}";
            }
        }
    }

    /// <summary>A call for a range or a list is merged too if its count is 1.</summary>
    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Each_call_for_a_range_or_list_of_one_gets_only_its_own_number(Transport transport)
    {
        const int CallCount = 200;
        var client = _clients.GetClient(transport);
        var (orders, invoices) = (client.GetSequence("orders"), client.GetSequence("invoices"));
        await invoices.CreateAsync(new SequenceOptions { Format = "INV-{id}" });
        var date = new DateOnly(2026, 6, 1);
        var ids = Enumerable.Range(1, CallCount).Select(id => (long)id).ToList();

        var ranges = await Task.WhenAll(ids.Select(id => orders.NextRangeAsync(1, GetKey(id)).AsTask()));
        var lists = await Task.WhenAll(ids.Select(id => invoices.NextNumbersAsync(date, 1, GetKey(id)).AsTask()));

        Assert.Equal(ids.Select(id => (id, id)), ranges.Select(range => (range.First, range.Last)));
        Assert.Equal(
            ids.Select(id => (id, $"INV-{id}")),
            lists.Select(list => Assert.Single(list)).Select(number => (number.Id, number.Number))
        );

        // Calls with and without keys form different groups.
        static string? GetKey(long id) => id <= CallCount / 2 ? $"{id}" : null;
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Each_range_says_whether_it_was_replayed_and_when_its_key_expires(Transport transport)
    {
        var orders = _clients.GetClient(transport).GetSequence("orders");
        var calls = Enumerable
            .Range(0, 200)
            .Select(index => (Key: $"{index / 2}", IsRepeated: index % 2 == 1))
            .ToList();

        var ranges = await Task.WhenAll(calls.Select(call => orders.NextRangeAsync(1, call.Key).AsTask()));

        Assert.Equal(calls.Select(call => call.IsRepeated), ranges.Select(range => range.Replayed));
        Assert.All(ranges, range => Assert.NotNull(range.KeyRetentionEndsAt));
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Each_key_of_an_unknown_sequence_is_rejected(Transport transport)
    {
        var orders = _clients.GetClient(transport).GetSequence("orders", mustExist: true);

        var calls = Enumerable.Range(0, 100).Select(key => orders.NextAsync($"{key}").AsTask()).ToList();

        foreach (var call in calls)
        {
            var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => call);
            Assert.Equal(OrdoErrorCode.SequenceNotFound, rejection.ErrorCode);
        }
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Error_of_an_exhausted_sequence_describes_only_the_callers_own_request(Transport transport)
    {
        var orders = _clients.GetClient(transport).GetSequence("orders");
        await orders.CreateAsync(new SequenceOptions { Start = long.MaxValue - 1 });

        var calls = Enumerable.Range(0, 100).Select(_ => orders.NextAsync().AsTask()).ToList();

        await Assert.ThrowsAsync<OrdoRejectedException>(() => Task.WhenAll(calls));
        Assert.Equal(2, calls.Count(call => call.IsCompletedSuccessfully));
        Assert.All(calls.Where(call => call.IsFaulted), call =>
            Assert.Contains("cannot issue 1 ID ", call.Exception!.InnerException!.Message, StringComparison.Ordinal)
        );
    }

    [Theory]
    [ClassData(typeof(AllTransports))]
    public async Task Each_message_gets_its_own_offset_in_its_own_topic(Transport transport)
    {
        var client = _clients.GetClient(transport);
        ITopic[] topics = [client.GetTopic("a"), client.GetTopic("b")];

        var offsets = await Task.WhenAll(Enumerable.Range(0, 400).Select(PublishAsync));

        Assert.Equal(Enumerable.Range(0, 400).Select(index => (index % 200) + 1L), offsets);
        var texts = await topics[1]
            .WatchAsync(new TopicCursor(1))
            .Take(200)
            .Select(message => message.Text)
            .ToListAsync();
        Assert.Equal(Enumerable.Range(200, 200).Select(index => $"{index}"), texts);

        async Task<long> PublishAsync(int index)
        {
            var (topic, message) = (topics[index / 200], new NewMessage(Encoding.UTF8.GetBytes($"{index}")));
            if (int.IsEvenInteger(index))
            {
                return await topic.PublishAsync(message);
            }

            var range = await topic.PublishAsync([message]);
            Assert.Equal(1, range.Count);
            return range.First;
        }
    }
}
