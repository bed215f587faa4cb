using System.Globalization;

namespace Ordo.Primitives;

/// <summary>
/// Identifies a member by its number (1 to <see cref="MaxValue"/>) and its generation. Number 0 means no member.
/// </summary>
/// <remarks>
/// When a member loses its data directory, its replacement gets the same number and a higher generation. Raft treats
/// the replacement as a different member, which does not inherit the old member's votes and acknowledgments. Users see
/// only the number.
/// </remarks>
public readonly record struct MemberId(int Value, int Generation = 0)
{
    /// <summary>The largest member number. The number is encoded in one byte.</summary>
    public const int MaxValue = 255;

    /// <summary>The absence of a member, as when the leader is unknown or no vote was cast.</summary>
    public static MemberId None => default;

    public bool IsNone => Value == 0;

    /// <summary>
    /// This ID with the generation set to 0. Replacing a member's data directory changes its generation. Use this value
    /// as the key for state that must survive such a replacement.
    /// </summary>
    public MemberId WithoutGeneration => new(Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The base type of messages between members. Each algorithm derives its own message types.</summary>
public abstract record PeerMessage;
