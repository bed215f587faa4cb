using System.CommandLine;
using System.CommandLine.Invocation;

namespace Ordo.CommandLine;

/// <summary>A command whose help text includes examples.</summary>
#pragma warning disable CA1010 // The base class implements IEnumerable only for collection initializers.
public sealed class CliCommand(string name, string description, params string[] examples) : Command(name, description)
#pragma warning restore CA1010
{
    public IReadOnlyList<string> Examples { get; } = examples;

    /// <summary>Whether the help omits the connection options that this subcommand inherits but does not use.</summary>
    public bool IsOffline { get; set; }
}

/// <summary>Prints the standard help text, followed by the command's examples.</summary>
public sealed class HelpWithExamplesAction(SynchronousCommandLineAction help) : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var exitCode = help.Invoke(parseResult);
        if (parseResult.CommandResult.Command is CliCommand command)
        {
            var output = parseResult.InvocationConfiguration.Output;
            output.WriteLine("Examples:");
            foreach (var example in command.Examples)
            {
                output.WriteLine($"  {example}");
            }

            output.WriteLine();
        }

        return exitCode;
    }
}
