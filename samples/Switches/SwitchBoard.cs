using Ordo.Client;

namespace Switches;

/// <summary>Somebody has switched a feature on or off.</summary>
internal sealed record Switched(string Name, bool On);

/// <summary>
/// The feature switches, the same in every program. It says how a command changes them; all else is the library's.
/// </summary>
internal sealed class SwitchBoard : IReplicated<Switched, bool>
{
    public HashSet<string> On { get; } = [];

    /// <summary>
    /// Gives whether the feature was on before. The same commands must do the same everywhere: no clock, no chance, no
    /// I/O.
    /// </summary>
    public bool Apply(Switched command) => command.On ? !On.Add(command.Name) : On.Remove(command.Name);
}
