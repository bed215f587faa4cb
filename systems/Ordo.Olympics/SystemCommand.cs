using Ordo.CommandLine;
using Ordo.Olympics.Commands;

namespace Ordo.Olympics;

/// <summary>The entry point of <c>ordo olympics</c>. The <c>ordo</c> executable finds this class by name.</summary>
public static class SystemCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "olympics";

    /// <summary>Creates the command and its subcommands.</summary>
    public static CliCommand Create() =>
        new(Name, "Run a multi-tier score service for the Olympic games.", $"ordo {Name} up")
        {
            ServerCliCommands.CreateUpCommand(),
            ServerCliCommands.CreateDispatcherCommand(),
            ServerCliCommands.CreateFrontEndCommand(),
            ServerCliCommands.CreateDatabaseCommand(),
            ClientCliCommands.CreateClientCommand(),
            ClientCliCommands.CreateScoreUpdaterCommand(),
        };
}
