using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Broker;

/// <summary>Defines <c>ordo systems broker</c>.</summary>
internal static class BrokerDefinition
{
    public static ReferenceSystem Create() =>
        new("broker", Document: 4, "A ZeroMQ broker with workers.", CreateCommands, BrokerDemo.RunAsync);

    private static IEnumerable<CliCommand> CreateCommands() =>
        [
            BrokerUpCommand.Create(),
            BrokerServerCommand.Create(),
            BrokerClientCommand.Create(),
            BrokerWorkerCommand.CreatePrimeCommand(),
            BrokerWorkerCommand.CreateGcdCommand(),
        ];
}
