using Ordo.CommandLine;
using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Commands;

/// <summary>Implements <c>ordo transfer key</c>.</summary>
internal static class GenerateKeyCommand
{
    public static CliCommand Create()
    {
        var command = new CliCommand(
            "key",
            "Prints a new encryption key. Save it in a private file, "
                + "and pass that file to --key-file on both the sender and the receiver.",
            "(umask 077; ordo transfer key > secret.key)"
        );
        command.SetAction(_ =>
        {
            Console.Out.WriteLine(PreSharedKey.GenerateHexKey());
            return 0;
        });
        return command;
    }
}
