using Ordo.Systems.Olympics.Commands;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Olympics;

/// <summary>Defines <c>ordo systems olympics</c>.</summary>
internal static class OlympicsDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "olympics",
            Document: 5,
            "A multi-tier score service with an election, clock synchronization and a raffle.",
            () =>
                [
                    ServerCliCommands.CreateUpCommand(),
                    ServerCliCommands.CreateServerCommand(),
                    ServerCliCommands.CreateDispatcherCommand(),
                    ServerCliCommands.CreateFrontEndCommand(),
                    ServerCliCommands.CreateDatabaseCommand(),
                    ClientCliCommands.CreateClientCommand(),
                    ClientCliCommands.CreateCacofonixCommand(),
                ],
            OlympicsDemo.RunAsync
        );
}
