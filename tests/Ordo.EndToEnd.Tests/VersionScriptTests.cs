namespace Ordo.EndToEnd.Tests;

/// <summary>Runs <c>eng/version</c> in a temporary git repository.</summary>
[Kind(TestKind.Deterministic)]
public sealed class VersionScriptTests : IDisposable
{
    private const string UntaggedVersion = "0.7.0-rc.1";

    private readonly TemporaryFolder _folder = new();

    public VersionScriptTests()
    {
        Directory.CreateDirectory(_folder["source/eng"]);
        File.Copy(Repository.GetFullPath("eng/version"), _folder["source/eng/version"]);
        File.WriteAllText(_folder["source/Directory.Build.props"], $"<Version>{UntaggedVersion}</Version>");
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", UntaggedVersion)]
    [InlineData("verified", UntaggedVersion)]
    [InlineData("v1.2.3", "1.2.3")]
    [InlineData("v1.2.3-rc.1", "1.2.3-rc.1")]
    [InlineData("v1.2.3 v1.2.3-rc.1", "1.2.3")]
    [InlineData("v1.2.3-rc.9 v1.2.3-rc.10", "1.2.3-rc.10")]
    [InlineData("v1.0.0 commit v1.2.9 commit commit", "1.2.10-0.dev.2")]
    [InlineData("v1.2.3-rc.1 commit", "1.2.3-rc.1.dev.1")]
    public async Task Version_comes_from_the_nearest_tag(string history, string expected)
    {
        await CreateRepositoryAsync(_folder["source"], history);

        Assert.Equal([expected], (await RunScriptAsync()).AssertSuccess());
    }

    [Fact]
    public async Task Tags_of_an_enclosing_repository_are_ignored()
    {
        await CreateRepositoryAsync(_folder.Path, "v9.9.9");

        Assert.Equal([UntaggedVersion], (await RunScriptAsync()).AssertSuccess());
    }

    [Fact]
    public async Task Malformed_version_tag_is_an_error()
    {
        await CreateRepositoryAsync(_folder["source"], "v1.2.3.4");

        var result = await RunScriptAsync();

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("'v1.2.3.4' is not a valid", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    /// <summary>Creates a first commit, and then a commit or a tag for each word of the history.</summary>
    private static async Task CreateRepositoryAsync(string folder, string history)
    {
        await RunGitAsync(folder, "init");
        foreach (var step in $"commit {history}".Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] command = step == "commit" ? ["commit", "--allow-empty"] : ["tag", step];
            await RunGitAsync(folder, [.. command, "--message", "Test"]);
        }
    }

    private static async Task RunGitAsync(string folder, params string[] arguments)
    {
        var result = await TestChildProcess.RunAsync(
            folder,
            "git",
            ["-c", "user.name=Test", "-c", "user.email=test@example.com", .. arguments],
            new Dictionary<string, string> { ["GIT_CONFIG_GLOBAL"] = "/dev/null" }
        );
        Assert.True(result.ExitCode == 0, string.Join('\n', result.ErrorLines));
    }

    private Task<ProcessResult> RunScriptAsync() =>
        TestChildProcess.RunAsync(_folder.Path, "bash", ["source/eng/version"]);
}
