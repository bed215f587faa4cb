using System.Runtime.InteropServices;

namespace Ordo.CommandLine.Tests.Commands;

/// <summary>A signal that asks the process to stop cancels a token.</summary>
/// <remarks>
/// The handler is called directly, because a test process that runs under <c>nohup</c> never receives SIGHUP. The
/// end-to-end tests send real signals to child processes.
/// </remarks>
public sealed class ShutdownSignalsTests
{
    [Fact]
    public void First_signal_cancels_the_token_and_a_later_one_terminates()
    {
        var notifications = 0;
        var clock = new TestClock();
        using var signals = new ShutdownSignals(() => notifications++) { Clock = clock };

        Assert.False(SendSignalAndCheckIfItTerminates(signals));
        Assert.True(signals.ShutdownToken.IsCancellationRequested);

        clock.Advance(TimeSpan.FromMilliseconds(499));
        Assert.False(SendSignalAndCheckIfItTerminates(signals));

        clock.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(SendSignalAndCheckIfItTerminates(signals));
        Assert.Equal(1, notifications);
    }

    private static bool SendSignalAndCheckIfItTerminates(ShutdownSignals signals)
    {
        var signal = new PosixSignalContext(PosixSignal.SIGHUP);
        signals.HandleSignal(signal);
        return !signal.Cancel;
    }
}
