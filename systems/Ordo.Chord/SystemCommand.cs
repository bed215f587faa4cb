using Ordo.Chord.Commands;
using Ordo.CommandLine;

namespace Ordo.Chord;

/// <summary>The entry point of <c>ordo chord</c>. The <c>ordo</c> executable finds this class by its name.</summary>
public static class SystemCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "chord";

    /// <summary>Creates the command and its subcommands.</summary>
    public static CliCommand Create() =>
        new(
            Name,
            "Runs and queries a Chord distributed hash table.",
            $"ordo {Name} up",
            $"ordo {Name} put Kazan 'This is text for Kazan'"
        )
        {
            UpCommand.Create(),
            NodeCommand.Create(),
            RegistryCommand.Create(),
            ClientCommand.Create(),
            RingCommand.Create(),
            KeyCommands.CreateGet(),
            KeyCommands.CreatePut(),
            KeyCommands.CreateRemove(),
        };
}
