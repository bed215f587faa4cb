namespace Ordo.EndToEnd.Tests.Clients;

/// <summary>A process that runs the commands of <c>tests/Ordo.ClientDriver</c> with one of the clients.</summary>
internal sealed class ClientDriver(string name, TestChildProcess process)
{
    private const int AmpleSeconds = 100;

    /// <summary>It replaces <c>NAME</c> in commands, so that the drivers can share a cluster.</summary>
    public string Name => name;

    public TestChildProcess Process => process;

    public Task ConnectAsync(
        string connectionString,
        int timeout = AmpleSeconds,
        int stallTimeout = 2,
        string files = ""
    ) => ExpectAsync($"connect {connectionString} {timeout} {stallTimeout} {files}");

    public async Task<string> RunAsync(string command)
    {
        await process.WriteInputLineAsync(command.Replace("NAME", name, StringComparison.Ordinal));
        return await process.WaitForNextOutputLineAsync(_ => true, $"the result of '{command}'");
    }

    public async Task ExpectAsync(string command, string expected = "ok")
    {
        var actual = await RunAsync(command);
        Assert.True(actual == expected, $"{name}: '{command}' returned '{actual}' instead of '{expected}'.");
    }
}
