namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>The set of faults that a run can inject.</summary>
internal enum ChurnMode
{
    /// <summary>
    /// Nodes join, leave and crash. Messages arrive promptly and in order, so no live node is mistaken for a failed
    /// one.
    /// </summary>
    Reliable,

    /// <summary>
    /// Includes the faults of <see cref="Reliable"/>. Messages can also be lost or delayed, and processes can pause for
    /// longer than any timeout.
    /// </summary>
    Lossy,

    /// <summary>
    /// Includes the faults of <see cref="Lossy"/>. The network can also split into two sides that operate
    /// independently.
    /// </summary>
    Partitioned,
}
