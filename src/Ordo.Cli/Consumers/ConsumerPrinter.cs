using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Cli.Topics;

/// <summary>Prints consumers as text or JSON.</summary>
internal static partial class ConsumerPrinter
{
    public static void PrintList(IEnumerable<ConsumerInfo> consumers, bool json)
    {
        if (json)
        {
            JsonOutput.Print(
                new ConsumerListJson([.. consumers.Select(ToJson)]),
                ConsumerJsonContext.Default.ConsumerListJson
            );
            return;
        }

        var table = new TextTable("topic", "consumer", "next offset", "lag", "lag age", "dead letters", "state");
        foreach (var consumer in consumers)
        {
            table.AddRow(
                consumer.Topic,
                consumer.Name,
                $"{consumer.NextOffset}",
                $"{consumer.Lag}",
                FormatAge(consumer.LagAge),
                $"{consumer.DeadLetterCount}",
                DescribeState(consumer)
            );
        }

        table.WriteToConsole();
    }

    public static string FormatJson(ConsumerInfo consumer) =>
        JsonOutput.Format(ToJson(consumer), ConsumerJsonContext.Default.ConsumerJson);

    public static string FormatDetails(ConsumerInfo consumer) =>
        $"""
            topic: {consumer.Topic}
            name: {consumer.Name}
            state: {DescribeState(consumer)}
            next offset: {consumer.NextOffset}
            lag: {consumer.Lag}
            lag age: {FormatAge(consumer.LagAge)}
            trimmed: {consumer.TrimmedCount}
            attempts: {consumer.Attempts}
            error: {LineSanitizer.Sanitize(consumer.Error ?? "none")}
            dead letters: {consumer.DeadLetterCount}
            dead-letter topic: {consumer.DeadLetterTopic ?? "none"}
            """;

    private static string DescribeState(ConsumerInfo consumer) =>
        consumer switch
        {
            { TrimmedCount: > 0 } => "blocked",
            { Error: not null } or { Attempts: > 1 } => "retrying",
            { IsReplaying: true } => "replaying",
            { Lag: > 0 } => "behind",
            _ => "caught up",
        };

    private static string FormatAge(TimeSpan age) =>
        age switch
        {
            { Days: > 0 } => $"{age.Days}d{age.Hours}h",
            { Hours: > 0 } => $"{age.Hours}h{age.Minutes}m",
            { Minutes: > 0 } => $"{age.Minutes}m{age.Seconds}s",
            _ => $"{age.Seconds}s",
        };

    private static ConsumerJson ToJson(ConsumerInfo consumer) =>
        new(
            consumer.Topic,
            consumer.Name,
            consumer.NextOffset,
            consumer.Lag,
            (long)consumer.LagAge.TotalMilliseconds,
            consumer.TrimmedCount,
            consumer.Attempts,
            consumer.Error,
            consumer.DeadLetterTopic,
            consumer.DeadLetterCount,
            consumer.IsReplaying
        );

    private sealed record ConsumerListJson(IReadOnlyList<ConsumerJson> Consumers);

    private sealed record ConsumerJson(
        string Topic,
        string Name,
        long NextOffset,
        long Lag,
        long LagAgeMs,
        long TrimmedCount,
        int Attempts,
        string? Error,
        string? DeadLetterTopic,
        long DeadLetterCount,
        bool Replaying
    );

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(ConsumerListJson))]
    private sealed partial class ConsumerJsonContext : JsonSerializerContext;
}
