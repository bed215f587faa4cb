using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Ordo.CommandLine;

/// <summary>A verb of <c>ordo</c>: a command that shows an example in its help.</summary>
#pragma warning disable CA1010 // It is a list only for the braces behind `new`, which the framework's own commands have too.
public sealed class CliCommand(string name, string description, params string[] examples) : Command(name, description)
#pragma warning restore CA1010
{
    public IReadOnlyList<string> Examples { get; } = examples;
}

/// <summary>The help text of the framework, followed by the verb's examples.</summary>
public sealed class HelpWithExamplesAction(HelpAction help) : SynchronousCommandLineAction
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
