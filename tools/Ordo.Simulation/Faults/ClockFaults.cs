using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>Members without time, and clocks that are wrong.</summary>
internal static class ClockFaults
{
    /// <summary>As wrong as a clock can be that somebody took for right: ten years.</summary>
    private const long MostWrongMs = 10 * 365 * 24 * 3_600_000L;

    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("leader paused", stage => Pause(stage, stage.Leader)),
        new("member paused", stage => Pause(stage, stage.AnyServing)),
        new("clock drift", Drift),
        new("wall clock jump", Jump),
    ];

    private static Action? Pause(Stage stage, Host? host)
    {
        if (host?.Serving is not { IsPaused: false } process)
        {
            return null;
        }

        stage.Strikes(host, asLeader: true);
        process.Pause();
        stage.Happened();
        return process.Resume;
    }

    /// <summary>One monotonic clock runs up to a fifth fast or slow, far more than any real one.</summary>
    private static Action? Drift(Stage stage)
    {
        if (stage.LeaderRather is not { } host)
        {
            return null;
        }

        stage.Strikes(host, asLeader: true);
        host.Clock.Drift(stage.World.Events.Now, stage.Random.Between(-200_000, 200_000));
        stage.Happened();
        return () => host.Clock.Drift(stage.World.Events.Now, 0);
    }

    /// <summary>
    /// The wall clocks of a minority are set to anything, by minutes or by years; some of their members start with
    /// them.
    /// </summary>
    private static Action? Jump(Stage stage)
    {
        var host =
            stage.World.UnreliableClocks.Count > 0
                ? stage.World.UnreliableClocks[stage.Random.Below(stage.World.UnreliableClocks.Count)]
                : stage.AnyServing;
        if (host is null)
        {
            return null;
        }

        host.Clock.WallOffsetMs = WrongBy(stage.Random, alone: stage.World.Hosts.Count == 1);
        if (stage.Random.Chance(0.5) && host.Process is not null)
        {
            host.Kill();
            host.StartAfter(stage.Span(5, 500));
        }

        stage.Happened();
        return Stage.Over;
    }

    /// <summary>
    /// How wrong a wall clock is. A member alone has no better clock than its own (PROMISES 4): that one is off by
    /// minutes only.
    /// </summary>
    public static long WrongBy(SeededRandom random, bool alone)
    {
        var most =
            alone ? 20 * 60_000
            : random.Chance(0.3) ? MostWrongMs / 1000
            : MostWrongMs;
        return random.Between(-most, most);
    }
}
