using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// When the next batch of a member leaves: a put costs etcd the same whatever it holds, so callers share one.
/// </summary>
/// <remarks>Callers who are answered tend to ask again. The next batch waits for as many as the last one held, and no
/// longer than that one was under way: callers who do not come back cost the others one more put's time at
/// most.</remarks>
internal sealed class Gathering
{
    private const int FewCallers = 8; // Fewer wait for nobody.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(10); // A put that met an election says nothing of callers.

    private int _left;
    private Instant _leftAt;
    private int _crowd;
    private Instant _waitsUntil;

    /// <summary>Until when so many commands wait for more; null when they go now.</summary>
    public Instant? HoldsUntil(Instant now, int waiting) =>
        _crowd >= FewCallers && waiting < _crowd && now < _waitsUntil ? _waitsUntil : null;

    /// <summary>A batch has left. When it had no room for all, the rest need not wait for its callers.</summary>
    public void Left(Instant now, int commands, bool wasFull) => (_left, _leftAt) = (wasFull ? 0 : commands, now);

    /// <summary>That batch is delivered, while so many commands wait.</summary>
    public void CameBack(Instant now, int waiting) =>
        (_crowd, _waitsUntil) = (_left + waiting, Instant.Min(now + (now - _leftAt), now + LongestWait));
}
