using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Systems.Shared;

/// <summary>The <c>--timeout</c> option that the clients share.</summary>
internal static class ResponseTimeoutOption
{
    public static readonly TimeSpan Default = TimeSpan.FromSeconds(30);

    public static Option<TimeSpan?> Create() =>
        CliOptions.SecondsOption(
            "--timeout",
            $"How long to wait for each result. Default {Default.TotalSeconds}.",
            min: 0.1,
            max: TimeSpan.SecondsPerDay
        );
}
