namespace Ordo.Lab.Tests;

/// <summary><c>ordo lab</c>, which builds the page first where that is needed.</summary>
public sealed class LabServerFixture : IAsyncLifetime
{
    private TestProcess? _process;

    public string Address { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        _process = TestProcess.StartOrdo(Repository.Root, "lab", "--port", $"{FreePorts.AllocateTcp()}");
        await Eventually.TrueAsync(
            () => $"the page is served: {string.Join('\n', _process.ErrorLines)}",
            () => Task.FromResult(_process.OutputLines.Count > 0 || _process.ExitCodeTask.IsCompleted),
            TimeSpan.FromMinutes(10)
        );
        Address = await _process.WaitForOutputLineAsync(line => line.StartsWith("http", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        Assert.Equal(0, await _process!.StopAsync());
        await _process.DisposeAsync();
    }
}
