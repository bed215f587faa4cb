using System.Text.Json.Serialization;

namespace Ordo.Olympics.Machine;

/// <summary>What a front-end says to every other one, over one channel each that keeps the order.</summary>
[JsonDerivedType(typeof(Request), "request")]
[JsonDerivedType(typeof(Seen), "seen")]
[JsonDerivedType(typeof(Gone), "gone")]
internal abstract record OrderMessage
{
    /// <summary>
    /// Requests were taken here; or by a front-end that is gone since, which others may not have heard of.
    /// </summary>
    /// <param name="Stamp">That of the first; each of the others has the next time.</param>
    public sealed record Request(Stamp Stamp, int Count = 1) : OrderMessage;

    /// <summary>Whatever is taken here from now on has a later time.</summary>
    /// <param name="Received">
    /// For each front-end the time of its last request that is here, and so all before it.
    /// </param>
    public sealed record Seen(long Time, IReadOnlyList<long> Received) : OrderMessage;

    /// <summary>All that is here of a front-end that is gone was said before this.</summary>
    public sealed record Gone(int Pid) : OrderMessage;
}
