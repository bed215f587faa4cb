namespace Ordo.Systems.Shared.Core;

/// <summary>The position of a message in Lamport's total order: by logical time, with ties broken by sender.</summary>
/// <param name="Time">The sender's logical clock when it multicast the message.</param>
/// <param name="Sender">The ID of the member that multicast the message.</param>
internal readonly record struct LamportTimestamp(long Time, int Sender) : IComparable<LamportTimestamp>
{
    public static bool operator <(LamportTimestamp left, LamportTimestamp right) => left.CompareTo(right) < 0;

    public static bool operator <=(LamportTimestamp left, LamportTimestamp right) => left.CompareTo(right) <= 0;

    public static bool operator >(LamportTimestamp left, LamportTimestamp right) => left.CompareTo(right) > 0;

    public static bool operator >=(LamportTimestamp left, LamportTimestamp right) => left.CompareTo(right) >= 0;

    public int CompareTo(LamportTimestamp other) => (Time, Sender).CompareTo((other.Time, other.Sender));

    public override string ToString() => $"({Time}, {Sender})";
}
