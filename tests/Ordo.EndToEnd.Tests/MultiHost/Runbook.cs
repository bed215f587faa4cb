using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.MultiHost;

/// <summary>
/// A page of docs/guides/runbooks, with the commands for each host and their expected output. HTML comments contain
/// setup steps in the same syntax, such as <c>&lt;!-- ordo2# systemctl stop ordo --&gt;</c>.
/// </summary>
internal sealed partial class Runbook(string name)
{
    private const string AllHostsKeyword = "each";

    /// <summary>Runs all commands of the page in order and checks their output.</summary>
    public async Task ExecuteAsync(MultiHostTestbed testbed, IReadOnlyList<List<string>> shellPreambles)
    {
        foreach (
            Match step in CommandStepRegex()
                .Matches(
                    await File.ReadAllTextAsync(
                        Path.Combine(Repository.Root, "docs", "guides", "runbooks", $"{name}.md"),
                        TestContext.Current.CancellationToken
                    )
                )
        )
        {
            var (target, command, expectedOutput) = (
                step.Groups["host"].Value,
                step.Groups["command"].Value,
                step.Groups["output"].Value.TrimEnd('\n')
            );
            foreach (
                var host in Enumerable
                    .Range(1, shellPreambles.Count)
                    .Where(host => target == AllHostsKeyword || target == $"ordo{host}")
            )
            {
                if (ScpCommandRegex().Match(command) is { Success: true } scpMatch)
                {
                    (
                        await TestChildProcess.RunAsync(
                            testbed.GetHomeDirectory(host),
                            "/bin/cp",
                            [
                                "-r",
                                scpMatch.Groups["source"].Value,
                                testbed.GetHomeDirectory(int.Parse(scpMatch.Groups["host"].Value)),
                            ]
                        )
                    ).AssertSuccess();
                    continue; // The hosts have no SSH server, so cp replaces scp.
                }

                var preamble = shellPreambles[host - 1];
                var result = await testbed.RunShellOnHostAsync(host, string.Join('\n', [.. preamble, command]));
                Assert.True(
                    result.ExitCode == 0,
                    $"{name}, ordo{host}# {command}\n{string.Join('\n', result.OutputLines.Concat(result.ErrorLines))}"
                );
                Assert.True(
                    expectedOutput.Length == 0 || string.Join('\n', result.OutputLines) == expectedOutput,
                    $"{name}, ordo{host}# {command}\nprinted {string.Join('\n', result.OutputLines)}\n"
                        + $"instead of {expectedOutput}"
                );
                if (
                    command.StartsWith("cd", StringComparison.Ordinal)
                    || command.StartsWith("export ", StringComparison.Ordinal)
                )
                {
                    preamble.Add(command); // Later commands on this host need the same directory and variables.
                }
            }
        }
    }

    [GeneratedRegex(@"^scp -r (?<source>\S+) ordo(?<host>\d):$", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex ScpCommandRegex();

    [GeneratedRegex(
        @"^(<!-- )?(?<host>ordo\d|each)\# (?<command>.*?)( -->)?\n(?<output>((?!ordo\d\# |each\# |```|<!--|\n).*\n)*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex CommandStepRegex();
}
