using Ordo.CommandLine;

namespace Ordo.Workers.Commands;

/// <summary>Implements <c>ordo work zmq</c>, whose subcommands run a ZeroMQ broker, worker or client.</summary>
internal static class ZmqCommand
{
    public static CliCommand Create() =>
        new(
            "zmq",
            "Run a ZeroMQ broker for chat and calculations, or one of its workers or clients.",
            "ordo work zmq broker 5000 5001 5002 5003"
        )
        {
            ZmqBrokerCommand.Create(),
            ZmqWorkerCommand.CreatePrimeCommand(),
            ZmqWorkerCommand.CreateGcdCommand(),
            ZmqClientCommand.Create(),
        };
}
