using System.CommandLine;
using System.CommandLine.Help;

namespace Ordo.CommandLine.Tests.Commands;

public sealed class HelpWithExamplesActionTests
{
    [Fact]
    public void Command_help_ends_with_its_examples()
    {
        var text = GetHelp(["try", "--help"]);
        Assert.Contains("Tries something.", text, StringComparison.Ordinal);
        Assert.EndsWith("Examples:\n  ordo try one\n  ordo try two\n\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Shows_help_despite_an_invalid_argument()
    {
        Assert.EndsWith("  ordo try two\n\n", GetHelp(["try", "--help", "wrong"]), StringComparison.Ordinal);
    }

    [Fact]
    public void Root_command_help_has_no_examples()
    {
        Assert.DoesNotContain("Examples:", GetHelp(["--help"]), StringComparison.Ordinal);
    }

    private static string GetHelp(string[] arguments)
    {
        var root = new RootCommand("All.")
        {
            new CliCommand("try", "Tries something.", "ordo try one", "ordo try two"),
        };
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithExamplesAction((HelpAction)help.Action!);
        using var output = new StringWriter { NewLine = "\n" };
        Assert.Equal(0, root.Parse(arguments).Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString().ReplaceLineEndings("\n");
    }
}
