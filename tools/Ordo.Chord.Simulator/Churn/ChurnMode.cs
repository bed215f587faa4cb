namespace Ordo.Chord.Simulator;

/// <summary>The set of faults that a run can inject.</summary>
internal enum ChurnMode
{
    /// <summary>
    /// Nodes join, leave and crash. Messages arrive promptly and in order, so no live node is suspected.
    /// </summary>
    Reliable,

    /// <summary>
    /// In addition, messages are lost or delayed, and processes can pause for longer than any timeout.
    /// </summary>
    Lossy,

    /// <summary>In addition, the network splits into two sides that operate independently.</summary>
    Partitioned,
}
