using Ordo.Client;

namespace Switches;

/// <summary>A command that turns a feature on or off.</summary>
internal sealed record SetSwitchCommand(string Name, bool On);

/// <summary>
/// The feature switches. This class defines how commands change them, and Ordo replicates the commands.
/// </summary>
internal sealed class FeatureSwitches : IReplicatedState<SetSwitchCommand, bool>
{
    public HashSet<string> On { get; } = [];

    /// <summary>
    /// Sets a switch and returns its previous value. This method must be deterministic, so it must not use clocks,
    /// randomness or I/O.
    /// </summary>
    public bool Apply(SetSwitchCommand command) => command.On ? !On.Add(command.Name) : On.Remove(command.Name);
}
