namespace Ordo.Olympics.Machine;

/// <summary>
/// The place of a request in the order: the clock of the front-end that took it (Lamport 1978), then its number.
/// </summary>
internal readonly record struct Stamp(long Time, int Pid) : IComparable<Stamp>
{
    public int CompareTo(Stamp other) => Time != other.Time ? Time.CompareTo(other.Time) : Pid.CompareTo(other.Pid);

    public override string ToString() => $"({Time}, {Pid})";
}
