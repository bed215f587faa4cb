// Runs the commands of the conformance suite with the .NET client. The drivers in clients/*/tests do the same for the
// other clients. Each line of input is a command, and gets one line of output. Times are in seconds.
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Ordo.Client;

IOrdoClient client = null!;
IHeldLock held = null!;

while (Console.ReadLine() is { } line)
{
    try
    {
        Console.WriteLine(RunAsync(line.Trim().Split(' ')).GetAwaiter().GetResult());
    }
    catch (Exception failure) when (failure is OrdoException or ArgumentException or OptionsValidationException)
    {
        Console.Error.WriteLine(failure.Message);
        Console.WriteLine(Describe(failure));
    }
}

async Task<object> RunAsync(string[] command)
{
    switch (command)
    {
        case ["connect", var connectionString, .. var settings]:
            client = Connect(connectionString, settings);
            return "ok";
        case ["id", var name, .. var key]:
            return await client.GetSequence(name).NextAsync(key.FirstOrDefault());
        case ["ids", var name, var count]:
            var ids = new long[int.Parse(count)];
            await Parallel.ForAsync(
                0,
                ids.Length,
                new ParallelOptions { MaxDegreeOfParallelism = 64 },
                async (index, cancellation) =>
                    ids[index] = await client.GetSequence(name).NextAsync(cancellationToken: cancellation)
            );
            return $"{ids.Distinct().Count()} {ids.Min()} {ids.Max()}";
        case ["range", var name, var count]:
            var range = await client.GetSequence(name).NextRangeAsync(int.Parse(count));
            return $"{range.First} {range.Last} {range.Step}";
        case ["number", var name, var date, var reference]:
            var issued = await client.GetSequence(name).NextNumberAsync(DateOnly.Parse(date), reference: reference);
            return $"{issued.Number} {issued.Id} {issued.Date:O}";
        case ["numbers", var name, var date, var count]:
            var numbers = await client.GetSequence(name).NextNumbersAsync(DateOnly.Parse(date), int.Parse(count));
            return string.Join(' ', numbers.Select(item => $"{item.Number}:{item.Id}"));
        case ["existing-id", var name]:
            return await client.GetSequence(name, mustExist: true).NextAsync();
        case ["existing-publish", var topic]:
            return await client.GetTopic(topic, mustExist: true).PublishAsync(new NewMessage(new byte[1]));
        case ["void", var name, var number, var reason]:
            await client.GetSequence(name).VoidNumberAsync(number, reason);
            return "ok";
        case ["register", var name, .. var references]:
            var filter = new RegisterFilter { Reference = references.FirstOrDefault() };
            var entries = await client.GetSequence(name).ListEntriesAsync(filter).ToListAsync();
            return string.Join(' ', entries.Select(FormatEntry));
        case ["publish", var topic, var data]:
            var headers = new Dictionary<string, string> { ["from"] = "Zoë" };
            return await client
                .GetTopic(topic)
                .PublishAsync(new NewMessage(Convert.FromHexString(data)) { Headers = headers });
        case ["watch", var topic, var count]:
            return await FormatAsync(client.GetTopic(topic).WatchAsync().Take(int.Parse(count)));
        case ["consume", var topic, var count]:
            var consumed = await ConsumeAsync(client.GetTopic(topic).GetConsumer("worker"), int.Parse(count));
            return await FormatAsync(consumed.ToAsyncEnumerable());
        default:
            return await RunLockCommandAsync(command);
    }
}

async Task<object> RunLockCommandAsync(string[] command)
{
    switch (command)
    {
        case ["lock", var name, var ttl, var wait]:
            var options = new LockOptions { Ttl = ParseSeconds(ttl) };
            held = await client.GetLock(name, options).TryAcquireAsync(ParseSeconds(wait))
                ?? throw new OrdoRejectedException(OrdoErrorCode.LockHeld, "The lock is held.");
            return "ok";
        case ["fenced-id", var name]:
            return await client.GetSequence(name).WithFence(held.Fence).NextAsync();
        case ["is-held"]:
            return held.IsHeld ? "held" : "lost";
        case ["wait-lost"]:
            held.Lost.WaitHandle.WaitOne();
            return "ok";
        case ["release"]:
            await held.DisposeAsync();
            return "ok";
        default:
            throw new NotSupportedException($"Unknown command '{command[0]}'.");
    }
}

static IOrdoClient Connect(string connectionString, string[] settings)
{
    var configuration = new ConfigurationManager
    {
        ["ConnectionStrings:ordo"] = connectionString,
        ["Ordo:Timeout"] = $"{settings[0]}s",
        ["Ordo:StallTimeout"] = $"{settings[1]}s",
        ["Ordo:CaCertificate"] = settings.ElementAtOrDefault(2),
        ["Ordo:Certificate"] = settings.ElementAtOrDefault(3),
        ["Ordo:CertificateKey"] = settings.ElementAtOrDefault(4),
    };
    var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration);
    services.AddOrdoClient();
    return services.BuildServiceProvider().GetRequiredService<IOrdoClient>();
}

// The handler fails at the last message, which therefore is not acknowledged.
static async Task<List<TopicMessage>> ConsumeAsync(ITopicConsumer consumer, int count)
{
    List<TopicMessage> messages = [];
    try
    {
        await consumer.ConsumeAsync(
            (message, _) =>
            {
                messages.Add(message);
                return messages.Count < count ? Task.CompletedTask : throw new EndOfStreamException();
            }
        );
    }
    catch (EndOfStreamException)
    {
        // The handler has ended the read.
    }

    return messages;
}

static TimeSpan ParseSeconds(string text) => TimeSpan.FromSeconds(int.Parse(text));

static async Task<string> FormatAsync(IAsyncEnumerable<TopicMessage> messages)
{
    var texts = messages.Select(item =>
        $"{item.Offset}:{Convert.ToHexStringLower(item.Data.Span)}:{item.Headers["from"]}"
    );
    return string.Join(' ', await texts.ToListAsync());
}

static string Describe(Exception failure) =>
    failure switch
    {
        OrdoUnavailableException => "unavailable",
        OrdoOutcomeUnknownException => "outcome-unknown",
        OrdoRejectedException rejection =>
            $"rejected {JsonNamingPolicy.KebabCaseLower.ConvertName($"{rejection.ErrorCode}")}",
        _ => "invalid-argument",
    };

static string FormatEntry(RegisterEntry entry)
{
    var detail = entry.VoidReason ?? entry.Reference ?? entry.LastId?.ToString() ?? entry.Number;
    return $"{entry.Kind.ToString().ToLowerInvariant()}:{detail}";
}
