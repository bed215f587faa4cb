using Ordo.CommandLine;
using Ordo.Workers.Commands;

namespace Ordo.Workers;

/// <summary>The entry point of <c>ordo work</c>. The <c>ordo</c> executable finds this class by name.</summary>
public static class SystemCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "work";

    /// <summary>Creates the command and its subcommands.</summary>
    public static CliCommand Create() =>
        new(
            Name,
            "Run services that test whether numbers are prime or that process text. They use TCP, ZeroMQ or gRPC.",
            $"ordo {Name} tcp 7700"
        )
        {
            TcpPrimeServerCommand.Create(),
            TcpPrimeClientCommand.Create(),
            GrpcServerCommand.Create(),
            GrpcClientCommand.Create(),
            ZmqCommand.Create(),
        };
}
