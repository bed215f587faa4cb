using System.Globalization;

namespace Ordo.Primitives;

/// <summary>
/// Identifies a member by its number (1 to <see cref="MaxValue"/>) and its generation. Number 0 means no member.
/// </summary>
/// <remarks>
/// The replacement for a member that lost its data directory has the same number and a higher generation. Raft treats
/// it as a different member, so the earlier votes and acknowledgments do not apply to it. Users see only the number.
/// </remarks>
public readonly record struct MemberId(int Value, int Generation = 0)
{
    /// <summary>The largest member number. The number is encoded in one byte.</summary>
    public const int MaxValue = 255;

    /// <summary>The absence of a member, as when the leader is unknown or no vote was cast.</summary>
    public static MemberId None => default;

    public bool IsNone => Value == 0;

    /// <summary>
    /// The ID with only the member number. Use it as the key for state that must survive when the member's data
    /// directory is replaced, because a replacement changes the generation.
    /// </summary>
    public MemberId WithoutGeneration => new(Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The base type of messages between members. Each algorithm derives its own message types.</summary>
public abstract record PeerMessage;
