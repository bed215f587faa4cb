namespace Ordo.Systems.Olympics.Ring;

/// <summary>The settings of leader election and clock synchronization, with the original design's defaults.</summary>
internal sealed record ElectionAndClockSettings
{
    /// <summary>The clock of a front end starts up to this many seconds ahead of the system clock.</summary>
    public const int MaxFrontEndClockOffsetSeconds = 100;

    public TimeSpan ElectionPeriod { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>How far apart two synchronized clocks may drift.</summary>
    public TimeSpan MaxClockSkew { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The assumed maximum drift rate of a clock, in seconds per second.</summary>
    public double MaxDriftRate { get; init; } = 5;

    /// <summary>
    /// The interval between clock synchronizations. It is the time that two clocks need to drift
    /// <see cref="MaxClockSkew"/> apart when they drift in opposite directions.
    /// </summary>
    public TimeSpan ClockSyncPeriod => MaxClockSkew / (2 * MaxDriftRate);

    /// <summary>The clock of the database server starts up to this many seconds ahead of the system clock.</summary>
    public int MaxDatabaseClockOffsetSeconds => (int)Math.Ceiling(MaxClockSkew.TotalSeconds);

    /// <summary>
    /// The maximum difference between two correct clocks, in seconds. It is the largest initial offset plus the
    /// permitted drift.
    /// </summary>
    public double MaxClockSpreadSeconds =>
        Math.Max(MaxFrontEndClockOffsetSeconds, MaxDatabaseClockOffsetSeconds) + MaxClockSkew.TotalSeconds;
}
