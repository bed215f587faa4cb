using System.Text.RegularExpressions;

namespace Ordo.Systems.Tests.Labs;

/// <summary>Runs the commands of a lab's README on free ports, and compares their output with the page.</summary>
internal static partial class LabReadme
{
    private const int FirstDocumentedPort = 5555;
    private const int DocumentedPortCount = 9;

    /// <summary>Runs each client command against the servers that directly precede it.</summary>
    /// <param name="readyTexts">The texts that the servers must print before a client starts.</param>
    public static async Task AssertCommandsWorkAsync(string path, params string[] readyTexts)
    {
        var offset = TestPortAllocator.AllocateTcpRange(DocumentedPortCount) - FirstDocumentedPort;
        var page = await File.ReadAllTextAsync(Repository.GetFullPath(path), TestContext.Current.CancellationToken);
        var commands = MarkdownGuide.ReadShellCommands(path);
        Assert.Contains(commands, command => !command.IsServer);

        List<string> serverCommands = [];
        foreach (var (line, isServer) in commands)
        {
            if (isServer)
            {
                serverCommands.Add(MovePorts(line));
                continue;
            }

            var output = await RunSessionAsync(serverCommands, MovePorts(line), readyTexts);
            Assert.Contains($"```text\n{output}\n```", MovePorts(page), StringComparison.Ordinal);
            serverCommands.Clear();
        }

        string MovePorts(string text) =>
            DocumentedPortRegex().Replace(text, port => $"{int.Parse(port.Value) + offset}");
    }

    private static async Task<string> RunSessionAsync(
        List<string> serverCommands,
        string clientCommand,
        string[] readyTexts
    )
    {
        var servers = serverCommands.ConvertAll(line =>
            SystemsProcess.StartShellCommand(Path.GetTempPath(), $"exec {line}")
        );
        try
        {
            foreach (var text in readyTexts)
            {
                await servers[0].WaitForOutputLineAsync(line => line.Contains(text, StringComparison.Ordinal));
            }

            await using var client = SystemsProcess.StartShellCommand(Path.GetTempPath(), clientCommand);
            var result = await client.WaitForResultAsync();
            foreach (var server in servers)
            {
                Assert.Equal(0, await server.TerminateAndWaitAsync());
            }

            return string.Join('\n', result.AssertSuccess().Select(line => line.TrimEnd()));
        }
        finally
        {
            await Task.WhenAll(servers.Select(server => server.DisposeAsync().AsTask()));
        }
    }

    [GeneratedRegex(@"\b(5555|556[0-3])\b", RegexOptions.ExplicitCapture, RegexDefaults.TimeoutMs)]
    private static partial Regex DocumentedPortRegex();
}
