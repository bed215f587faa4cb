using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Ordo.CommandLine;

/// <summary>
/// Turns the first signal that asks the process to end into a token, for verbs that have something to clear away.
/// </summary>
/// <remarks>
/// A later one ends the process as the system does, so that nobody is held up by what clears away too slowly. Those
/// that come together are one: <c>timeout</c>, for example, sends two.
/// </remarks>
public sealed class StopSignals : IDisposable
{
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(0.5);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private bool _isDisposed;
    private long _firstAt;
    private readonly Action? _onFirst;
    private readonly PosixSignalRegistration[] _registrations;

    /// <param name="onFirst">Runs with the first signal, before anybody can end because of the token.</param>
    /// <param name="leavesTerminalToParent">
    /// SIGINT and SIGHUP are ignored: the parent gets them too, and ends this process.
    /// </param>
    public StopSignals(Action? onFirst = null, bool leavesTerminalToParent = false)
    {
        _onFirst = onFirst;
        Action<PosixSignalContext> ofTerminal = leavesTerminalToParent ? signal => signal.Cancel = true : Stop;
        _registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop),
            PosixSignalRegistration.Create(PosixSignal.SIGINT, ofTerminal),
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, ofTerminal),
        ];
    }

    public CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }

        lock (_gate)
        {
            _isDisposed = true;
            _stop.Dispose();
        }
    }

    internal void Stop(PosixSignalContext signal)
    {
        lock (_gate)
        {
            // A handler may still run when its registration is gone.
            if (!_isDisposed && !_stop.IsCancellationRequested)
            {
                signal.Cancel = true;
                _firstAt = Stopwatch.GetTimestamp();
                _onFirst?.Invoke();
                _stop.Cancel();
            }
            else if (_firstAt > 0 && Stopwatch.GetElapsedTime(_firstAt) < Together)
            {
                signal.Cancel = true;
            }
        }
    }
}
