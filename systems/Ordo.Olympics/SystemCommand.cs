using Ordo.CommandLine;
using Ordo.Olympics.Commands;

namespace Ordo.Olympics;

/// <summary>
/// What this system adds to the executable <c>ordo</c>, which finds it by its name and calls it when the verb is typed.
/// </summary>
public static class SystemCommand
{
    /// <summary>The word on the command line.</summary>
    public const string Name = "olympics";

    /// <summary>Builds the verb with one line for each of its own verbs.</summary>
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
