using System.CommandLine;

namespace Ordo.Transfer.Commands;

/// <summary><c>--key-file</c>, on both sides of a transfer.</summary>
internal static class KeyFileOption
{
    public static Option<string?> Create() =>
        new("--key-file")
        {
            Description =
                "A file with the key that both sides have: what is sent is sealed with it (AES-256-GCM), and nothing else is taken. 'ordo transfer key' makes one.",
            HelpName = "FILE",
        };
}
