namespace Ordo.Olympics.Api;

/// <summary>The settings of leader election and clock synchronization. The defaults are those of the source.</summary>
internal sealed record RingSettings
{
    /// <summary>The clock of a front end starts up to this many seconds ahead of the system clock.</summary>
    public const int MaxFrontEndOffset = 100;

    public TimeSpan ElectionPeriod { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>How far apart two synchronized clocks may drift.</summary>
    public TimeSpan Delta { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The assumed maximum drift rate of a clock, in seconds per second.</summary>
    public double Rho { get; init; } = 5;

    /// <summary>Two clocks that drift in opposite directions are <see cref="Delta"/> apart after this time.</summary>
    public TimeSpan SyncPeriod => Delta / (2 * Rho);

    /// <summary>The clock of the database starts up to this many seconds ahead of the system clock.</summary>
    public int MaxDatabaseOffset => (int)Math.Ceiling(Delta.TotalSeconds);

    /// <summary>How many seconds apart correct clocks can be: their initial offsets plus the permitted drift.</summary>
    public double MaxSpread => Math.Max(MaxFrontEndOffset, MaxDatabaseOffset) + Delta.TotalSeconds;
}
