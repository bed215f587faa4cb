using Ordo.Cli.Local;
using Ordo.Storage;

namespace Ordo.Cli.Tests.Local;

public sealed class PreviousRunTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(".")]
    [InlineData("member-2")]
    public async Task Waits_until_a_locked_directory_is_released(string name)
    {
        Task waiting;
        using (StorageLock.Acquire(PosixDisk.CreateDirectory(_folder[name])))
        {
            waiting = PreviousRun.WaitForExitAsync(_folder.Path, TimeSpan.MaxValue);
            Assert.False(waiting.IsCompleted);
        }

        await waiting.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
    }

    [Fact]
    public void Stops_waiting_after_the_timeout()
    {
        using var held = StorageLock.Acquire(new PosixDisk(_folder.Path));

        Assert.True(PreviousRun.WaitForExitAsync(_folder.Path, TimeSpan.Zero).IsCompletedSuccessfully);
    }
}
