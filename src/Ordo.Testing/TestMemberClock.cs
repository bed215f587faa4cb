namespace Ordo.Testing;

/// <summary>The clock of an in-memory member. The test controls the date, but timers run in real time.</summary>
/// <remarks>A test can therefore skip a week without losing its locks or timing out its calls.</remarks>
internal sealed class TestMemberClock(Func<DateTimeOffset> getUtcNow) : TimeProvider
{
    public override DateTimeOffset GetUtcNow() => getUtcNow();
}
