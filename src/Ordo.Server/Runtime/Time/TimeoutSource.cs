namespace Ordo.Server.Runtime;

/// <summary>A token source that is canceled after a timeout on a given clock, or when a linked token is.</summary>
/// <remarks>The linked token sources of .NET can measure a timeout only on the system clock.</remarks>
internal sealed class TimeoutSource : CancellationTokenSource
{
    private readonly CancellationTokenRegistration _firstLink;
    private readonly CancellationTokenRegistration _secondLink;

    public TimeoutSource(
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken first,
        CancellationToken second = default
    )
        : base(timeout, clock)
    {
        _firstLink = Link(first);
        _secondLink = Link(second);
    }

    /// <summary>Replaces the timeout with one that starts now.</summary>
#pragma warning disable RS0030 // This source was created with a clock, which CancelAfter then uses.
    public void Restart(TimeSpan timeout) => CancelAfter(timeout);
#pragma warning restore RS0030

    protected override void Dispose(bool disposing)
    {
        _firstLink.Dispose();
        _secondLink.Dispose();
        base.Dispose(disposing);
    }

    private CancellationTokenRegistration Link(CancellationToken token) =>
        token.UnsafeRegister(static source => ((TimeoutSource)source!).Cancel(), this);
}
