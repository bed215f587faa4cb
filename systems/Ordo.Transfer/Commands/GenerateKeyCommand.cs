using Ordo.CommandLine;
using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Commands;

/// <summary><c>ordo transfer key</c>: makes a key for <c>--key-file</c>.</summary>
internal static class GenerateKeyCommand
{
    public static CliCommand Create()
    {
        var command = new CliCommand(
            "key",
            "Prints a new key. Put it into a file that only you may read, and give both sides the same.",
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
