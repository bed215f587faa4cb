namespace Ordo.EndToEnd.Tests;

/// <summary>Runs <c>eng/release</c> once for all classes with <c>[Collection(nameof(ReleaseFixture))]</c>.</summary>
/// <remarks>
/// To reuse an earlier build while you work on a test, set <c>ORDO_TEST_RELEASE</c> to the absolute path of its output
/// folder. That build must have the version <see cref="Version"/>.
/// </remarks>
public sealed class ReleaseFixture : IAsyncLifetime
{
    /// <summary>
    /// The version of the release. It is the same in every run, so a test must restore into its own package folder.
    /// </summary>
    public const string Version = "0.0.1";

    private readonly string? _existingFolder = Environment.GetEnvironmentVariable("ORDO_TEST_RELEASE");
    private readonly TemporaryFolder _temporaryFolder = new();

    /// <summary>The folder with the release files, which is also a NuGet source. Tests must not change it.</summary>
    public string Folder => _existingFolder ?? _temporaryFolder.Path;

    /// <summary>What the script printed on standard error, including the platforms that it skipped.</summary>
    public IReadOnlyList<string> Log { get; private set; } = [];

    /// <summary>The full path of a release file.</summary>
    public string this[string name] => Path.Combine(Folder, name);

    public async ValueTask InitializeAsync()
    {
        if (_existingFolder is not null)
        {
            return;
        }

        // Disable node reuse. MSBuild worker processes that outlive the script would keep its output pipe open, and the
        // fixture would keep waiting for the output to end.
        await using var script = TestChildProcess.Start(
            Folder,
            Repository.GetFullPath("eng/release"),
            [Version, "--out", "."],
            new Dictionary<string, string> { ["MSBUILDDISABLENODEREUSE"] = "1" }
        );
        var exitCode = await script.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        Log = script.ErrorLines;
        Assert.True(exitCode == 0, string.Join('\n', [.. script.OutputLines, .. Log]));
    }

    public ValueTask DisposeAsync()
    {
        _temporaryFolder.Dispose();
        return ValueTask.CompletedTask;
    }
}

[CollectionDefinition(nameof(ReleaseFixture))]
public sealed class ReleaseFixtureDefinition : ICollectionFixture<ReleaseFixture>;
