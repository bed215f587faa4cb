using Ordo.Primitives;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// The age of the cluster (PROMISES 4) as one member knows it: what etcd told last, and the moment since then.
/// </summary>
/// <remarks>The member that holds the lease key writes its own into etcd each second, and so makes it grow. Every batch
/// carries that of its sender: a command that got the age of before a quiet night would lose that night of the life of
/// its key.</remarks>
internal sealed class HeardAge
{
    private const long LongestStepMs = 2000; // While nobody writes it, it stands still: things live longer.
    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(3);

    private long _ms;
    private Instant _heardAt;
    private Instant _freshUntil = Instant.Never;

    /// <summary>etcd has held this age at some moment between two.</summary>
    public void Hear(long ms, Instant askedAt, Instant now)
    {
        (_ms, _heardAt) = ms > _ms ? (ms, now) : (_ms, _heardAt);
        _freshUntil = askedAt + FreshFor;
    }

    /// <summary>In ms; null when the member has not heard it lately, so that others may be far ahead.</summary>
    public long? At(Instant now) =>
        now < _freshUntil ? _ms + Math.Clamp((long)(now - _heardAt).TotalMilliseconds, 0, LongestStepMs) : null;
}
