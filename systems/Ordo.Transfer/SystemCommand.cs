using Ordo.CommandLine;
using Ordo.Transfer.Commands;

namespace Ordo.Transfer;

/// <summary>The entry point of <c>ordo transfer</c>. The CLI loads this class by name.</summary>
public static class SystemCommand
{
    /// <summary>The name of the command.</summary>
    public const string Name = "transfer";

    /// <summary>Creates the command and its subcommands.</summary>
    public static CliCommand Create() =>
        new(
            Name,
            "Sends and receives files over UDP.",
            $"ordo {Name} receive 7600 --dir inbox",
            $"ordo {Name} send 127.0.0.1:7600 photo.jpg"
        )
        {
            ReceiveCommand.Create(),
            SendCommand.Create(),
            GenerateKeyCommand.Create(),
            RelayCommand.Create(),
        };
}
