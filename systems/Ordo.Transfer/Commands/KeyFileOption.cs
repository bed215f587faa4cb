using System.CommandLine;

namespace Ordo.Transfer.Commands;

/// <summary>
/// The <c>--key-file</c> option of the send and receive commands. It names the file that holds the encryption key.
/// </summary>
internal static class KeyFileOption
{
    public static Option<string?> Create() =>
        new("--key-file")
        {
            Description =
                "Require AES-256-GCM encryption with the key in this file. "
                + "The sender and the receiver need the same key. "
                + "Create one with 'ordo transfer key'.",
            HelpName = "FILE",
        };
}
