using System.CommandLine;
using System.Text;
using Ordo.Cli.Commands;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Tree;

/// <summary>The sources of a node's data: the argument <c>DATA</c>, a file or standard input.</summary>
internal sealed class NodeDataOptions(bool defaultsToStandardInput)
{
    public Argument<string?> TextArgument { get; } =
        new("data")
        {
            Description = $"The data, as text. Default: {(defaultsToStandardInput ? "standard input" : "no data")}.",
            HelpName = "DATA",
            Arity = ArgumentArity.ZeroOrOne,
        };

    public Option<string> FileOption { get; } = RawData.CreateFileOption("the data");

    /// <exception cref="CommandException">The arguments conflict, or the data is missing or too large.</exception>
    public ReadOnlyMemory<byte> Read(ParseResult parsed)
    {
        var file = parsed.GetValue(FileOption);
        if (parsed.GetValue(TextArgument) is not { } text)
        {
            return file is null ? ReadDefault() : ReadFile(file);
        }

        return file is null
            ? Encoding.UTF8.GetBytes(text)
            : throw CommandException.Usage("Specify DATA or --file, but not both.");
    }

    private ReadOnlyMemory<byte> ReadDefault()
    {
        if (!defaultsToStandardInput)
        {
            return default;
        }

        // Without this check, an unset variable in a script would erase the node's data.
        return ReadFile(RawData.StandardInputName) is { IsEmpty: false } data
            ? data
            : throw CommandException.Usage(
                "No data was given, and standard input is empty. To erase the node's data, pass '' as DATA."
            );
    }

    private static ReadOnlyMemory<byte> ReadFile(string file) =>
        RawData.ReadFile(file, TreeRules.MaxDataBytes, "1 MiB, which is the limit for a node");
}
