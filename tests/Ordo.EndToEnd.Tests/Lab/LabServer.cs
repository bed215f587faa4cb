namespace Ordo.Lab.Tests;

/// <summary><c>ordo lab</c>, which builds the page first where that is needed.</summary>
public sealed class LabServer : IAsyncLifetime
{
    private RunningProgram? _program;

    public string Address { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        _program = RunningProgram.Ordo(Repository.Root, "lab", "--port", $"{FreePorts.Tcp()}");
        await Until.TrueAsync(
            () => $"the page is served: {string.Join('\n', _program.Errors)}",
            () => Task.FromResult(_program.Output.Count > 0 || _program.Exited.IsCompleted),
            TimeSpan.FromMinutes(10)
        );
        Address = await _program.LineAsync(line => line.StartsWith("http", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        Assert.Equal(0, await _program!.StopAsync());
        await _program.DisposeAsync();
    }
}
