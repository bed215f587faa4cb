using Ordo.Client;

namespace Switches;

/// <summary>Somebody has switched a feature on or off.</summary>
internal sealed record SetSwitchCommand(string Name, bool On);

/// <summary>
/// The feature switches, the same in every program. It says how a command changes them; all else is the library's.
/// </summary>
internal sealed class FeatureSwitches : IReplicatedState<SetSwitchCommand, bool>
{
    public HashSet<string> On { get; } = [];

    /// <summary>
    /// Gives whether the feature was on before. The same commands must do the same everywhere: no clock, no chance, no
    /// I/O.
    /// </summary>
    public bool Apply(SetSwitchCommand command) => command.On ? !On.Add(command.Name) : On.Remove(command.Name);
}
