using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Reads a page of docs/guides/runbooks, and adds the steps of <see cref="RunbookScenario"/>.</summary>
internal static partial class Runbook
{
    /// <summary>The machine of the prompt <c>you$</c>.</summary>
    public const int OperatorHost = 5;

    /// <summary>Returns one step for each execution of a command, without the section for etcd.</summary>
    public static List<Step> Read(string name) =>
        RunbookScenario.AddTo(name, Parse(EtcdSectionRegex().Replace(ReadPage(name), "")));

    /// <summary>Returns the steps that a cluster on etcd needs before the page disables the old cluster.</summary>
    public static List<Step> ReadEtcdSection(string name) =>
        RunbookScenario.AddTo($"{name}#etcd", Parse(EtcdSectionRegex().Match(ReadPage(name)).Value));

    /// <summary>Returns the index of the first step, from <paramref name="start"/> on, that contains a text.</summary>
    public static int Find(List<Step> steps, string text, int start = 0)
    {
        var index = steps.FindIndex(start, step => step.Command.Contains(text, StringComparison.Ordinal));
        Assert.True(index >= 0, $"The runbook has no command with '{text}'.");
        return index;
    }

    public static async Task RunAsync(MultiHostTestbed testbed, params IEnumerable<Step> steps)
    {
        foreach (var step in steps)
        {
            // The hosts have no SSH server, so cp replaces scp.
            var result = step.Command.Split(' ') is ["scp", .. var paths]
                ? await TestChildProcess.RunAsync(
                    testbed.GetHomeDirectory(step.Host),
                    "cp",
                    [
                        .. paths.Select(path =>
                            path.Split(':') is [[.., var host], var name]
                                ? Path.Combine(testbed.GetHomeDirectory(host - '0'), name)
                                : path
                        ),
                    ]
                )
                : await testbed.RunShellOnHostAsync(step.Host, Confirm(step.Command));
            var hasExpectedOutput = step.Output.Length == 0 || string.Join('\n', result.OutputLines) == step.Output;
            Assert.True(result.ExitCode == 0 && hasExpectedOutput, $"{step} failed. {result}");
        }
    }

    /// <summary>Returns the steps of all lines that begin with a prompt.</summary>
    public static List<Step> Parse(string text) =>
        [
            .. from Match match in StepRegex().Matches(text)
            from host in ParsePrompt(match.Groups["prompt"].Value)
            select new Step(host, match.Groups["command"].Value, match.Groups["output"].Value.TrimEnd('\n')),
        ];

    private static string ReadPage(string name) =>
        File.ReadAllText(Repository.GetFullPath($"docs/guides/runbooks/{name}.md"));

    /// <summary>Answers the question that an operator would answer at a terminal.</summary>
    private static string Confirm(string command) =>
        command.Split(' ').Any(word => word is "--yes" or "--dry-run")
            ? command
            : command.Replace("seq resume", "seq resume --yes", StringComparison.Ordinal);

    private static int[] ParsePrompt(string prompt) =>
        prompt switch
        {
            "you$" => [OperatorHost],
            "each#" => [1, 2, 3],
            _ => [prompt[^2] - '0'],
        };

    [GeneratedRegex(
        @"^(?<prompt>ordo\d\#|each\#|you\$) (?<command>.*)\n(?<output>((?!\w+[#$] |```|\n).*\n)*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex StepRegex();

    [GeneratedRegex(
        @"^## (Restore on|On) etcd\n((?!## ).*\n)*",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex EtcdSectionRegex();

    /// <param name="Output">The expected output, or empty for any.</param>
    internal sealed record Step(int Host, string Command, string Output = "")
    {
        /// <summary>Whether the step is not on the page, and only prepares or checks the test.</summary>
        public bool IsAddedByTest { get; init; }
    }
}
