using System.Globalization;

namespace Ordo.Primitives;

/// <summary>
/// One member of a cluster: its number, 1 to <see cref="MaxValue"/>, and which of its lives; number 0 is nobody.
/// </summary>
/// <remarks>Whoever takes the place of a member that lost its directory has the same number and a later life. To the
/// order that is somebody else, bound by nothing that the one before had promised. People see the number
/// only.</remarks>
public readonly record struct MemberId(int Value, int Generation = 0)
{
    /// <summary>The largest member number. One byte on the wire; a cluster has at most a handful of voters.</summary>
    public const int MaxValue = 255;

    /// <summary>No member: an unknown leader, a vote not given.</summary>
    public static MemberId None => default;

    public bool IsNone => Value == 0;

    /// <summary>The number alone, for what goes on from life to life.</summary>
    public MemberId WithoutGeneration => new(Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>
/// What one member sends to another: each algorithm derives its own, and the shell moves them without knowing more.
/// </summary>
public abstract record PeerMessage;
