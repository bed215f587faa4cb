using System.Text.Json;
using Ordo.Client;
using Ordo.Testing;

namespace Ordo.Server.Tests.ClientContract;

#pragma warning disable xUnit1051 // The client has its own timeout.

/// <summary>
/// Merging is invisible. Two members with the same frozen clock get the same random calls. One gets them in bursts, and
/// the other one after another.
/// </summary>
public sealed class MergingPropertyTests
{
    private static readonly string[] SeriesNames = ["A", "B"];
    private static readonly string?[] References = [null, null, "order 1", "order 2", "two\nlines", " "];
    private static readonly DateOnly[] Dates = [new(2025, 6, 1), new(2026, 6, 1), new(2026, 5, 1), new(2027, 1, 1)];

    private delegate Task<object> Call(IOrdoClient client);

    [Fact]
    public async Task Merged_calls_have_the_results_of_separate_calls_in_every_field()
    {
        var random = new Random(TestSeed.Get());
        await using var merged = await StartMemberAsync();
        await using var separate = await StartMemberAsync();
        var writes = ((OrdoClient)merged.Client).WriteInvoker;
        var (callCount, batchCount) = (0, 0);
        for (var burst = 0; burst < 40; burst++)
        {
            var calls = CreateBurst(random, burst);

            // While the lock is held, no frame can be sent from another thread.
            var (results, pendingCount) = writes.Locked(machine =>
                (calls.ConvertAll(call => DescribeAsync(call, merged.Client)), machine.PendingCount)
            );
            callCount += calls.Count;
            batchCount += pendingCount;
            foreach (var (call, result) in calls.Zip(results))
            {
                Assert.Equal(await DescribeAsync(call, separate.Client), await result);
            }
        }

        Assert.InRange(batchCount, 1, callCount / 2);
        Assert.Equal(await DescribeStoredDataAsync(separate.Client), await DescribeStoredDataAsync(merged.Client));
    }

    private static async Task<OrdoTestMember> StartMemberAsync()
    {
        var member = await OrdoTestMember.StartAsync();
        var client = member.Client;
        await client.GetSequence("steps").CreateAsync(new SequenceOptions { Start = 0, Step = 10 });
        await client.GetSequence("last").CreateAsync(new SequenceOptions { Start = long.MaxValue - 20 });
        var yearly = new SequenceOptions { Format = "{series}-{yyyy}-{id:000}", Period = NumberPeriod.Year };
        await client.GetSequence("invoices").CreateAsync(yearly);
        await client.GetSequence("ordered").CreateAsync(yearly with { Chronological = true });
        await client.GetSequence("invoices").ClosePeriodAsync("2025");
        await client.GetTopic("events").CreateAsync();
        return member;
    }

    /// <summary>Interleaves a few kinds of calls. Calls of one kind can mostly be merged.</summary>
    private static List<Call> CreateBurst(Random random, int burst)
    {
        var kinds = Enumerable.Range(0, random.Next(1, 4)).Select(_ => PickKind(random, burst)).ToArray();
        return [.. Enumerable.Range(0, random.Next(1, 100)).Select(_ => Pick(random, kinds)())];
    }

    private static Func<Call> PickKind(Random random, int burst)
    {
        var hasKeys = random.Next(2) == 0;
        var mustExist = random.Next(4) == 0;
        var sequence = Pick(random, ["steps", "steps", $"new-{burst}", "invoices"]);
        var register = Pick(random, ["invoices", "invoices", "ordered", "steps"]);
        var topic = Pick(random, ["events", "events", $"new-{burst}"]);
        return random.Next(7) switch
        {
            0 or 1 => () => RequestIds(sequence, mustExist, PickCount(), PickKey()),
            2 or 3 => () => RequestNumbers(register, PickCount(), PickKey()),
            4 or 5 => () => Publish(topic, mustExist, PickCount(), random.Next(20) == 0 ? PickKey() : null),
            _ => () => RequestIds("last", mustExist: false, count: 1, key: null),
        };

        // The count 0 stands for the method that returns a single value.
        int PickCount() => random.Next(30) == 0 ? 3 : random.Next(2);

        string? PickKey() => hasKeys ? $"{burst / 4}-{random.Next(150)}" : null;

        static Call RequestIds(string name, bool mustExist, int count, string? key) =>
            async client =>
                count == 0
                    ? await client.GetSequence(name, mustExist).NextAsync(key)
                    : Expand(await client.GetSequence(name, mustExist).NextRangeAsync(count, key));

        Call RequestNumbers(string name, int count, string? key)
        {
            var (series, date, reference) = (Pick(random, SeriesNames), Pick(random, Dates), Pick(random, References));
            return async client =>
                count == 0
                    ? await client.GetSequence(name).WithSeries(series).NextNumberAsync(date, key, reference)
                    : await client.GetSequence(name).WithSeries(series).NextNumbersAsync(date, count, key, reference);
        }

        Call Publish(string name, bool mustExist, int count, string? key)
        {
            var data = new byte[Pick(random, [1, 10, 300, 5000])];
            random.NextBytes(data);
            var headers = random.Next(2) == 0 ? null : new Dictionary<string, string> { ["n"] = $"{random.Next()}" };
            var message = new NewMessage(data, Pick(random, ["", "a/b"])) { Headers = headers };
            return async client =>
                count == 0
                    ? await client.GetTopic(name, mustExist).PublishAsync(message, key)
                    : Expand(
                        await client.GetTopic(name, mustExist).PublishAsync([.. Enumerable.Repeat(message, count)], key)
                    );
        }
    }

    private static T Pick<T>(Random random, T[] values) => values[random.Next(values.Length)];

    /// <summary>Lists the properties of a range, which JSON would show only as a list of its values.</summary>
    private static Dictionary<string, object?> Expand<T>(T range) =>
        typeof(T).GetProperties().ToDictionary(property => property.Name, property => property.GetValue(range));

    private static async Task<string> DescribeAsync(Call call, IOrdoClient client)
    {
        try
        {
            return JsonSerializer.Serialize(await call(client));
        }
        catch (OrdoRejectedException rejection)
        {
            return JsonSerializer.Serialize(
                new
                {
                    rejection.ErrorCode,
                    rejection.Message,
                    rejection.Number,
                    rejection.Date,
                }
            );
        }
    }

    private static async Task<List<string>> DescribeStoredDataAsync(IOrdoClient client)
    {
        var entries = client
            .GetSequence("invoices")
            .ListEntriesAsync()
            .Concat(client.GetSequence("ordered").ListEntriesAsync());
        var topic = client.GetTopic("events");
        var messages = topic.WatchAsync(new TopicCursor(1)).Take((int)(await topic.GetAsync())!.LastOffset);
        return await entries
            .Select(entry => JsonSerializer.Serialize(entry))
            .Concat(
                messages.Select(message =>
                    JsonSerializer.Serialize(
                        new
                        {
                            message.Offset,
                            message.Data,
                            message.ContentType,
                            Header = message.Headers.GetValueOrDefault("n"),
                        }
                    )
                )
            )
            .ToListAsync();
    }
}
