using System.CommandLine;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Consumers;

/// <summary>Prints consumers as text or JSON.</summary>
internal static class ConsumerPrinter
{
    public static void PrintList(ParseResult parsed, IReadOnlyList<ConsumerInfo> consumers)
    {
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

        parsed.PrintResult(
            table,
            new Proto.ListConsumersResponse { Consumers = { consumers.Select(ProtoMapper.ToProto) } }
        );
    }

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
            error: {LineSanitizer.Sanitize(consumer.ErrorMessage ?? "none")}
            dead letters: {consumer.DeadLetterCount}
            dead-letter topic: {consumer.DeadLetterTopic ?? "none"}
            """;

    private static string DescribeState(ConsumerInfo consumer) =>
        consumer switch
        {
            { TrimmedCount: > 0 } => "blocked",
            { ErrorMessage: not null } or { Attempts: > 1 } => "retrying",
            { Replaying: true } => "replaying",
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
}
