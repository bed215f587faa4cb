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
public sealed class ShutdownSignals : IDisposable
{
    private static readonly TimeSpan DuplicateSignalWindow = TimeSpan.FromSeconds(0.5);

    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _shutdownSource = new();
    private bool _isDisposed;
    private long _firstSignalAt;
    private readonly Action? _onFirstSignal;
    private readonly PosixSignalRegistration[] _signalRegistrations;

    /// <param name="onFirstSignal">Runs with the first signal, before anybody can end because of the token.</param>
    /// <param name="ignoreTerminalSignals">
    /// SIGINT and SIGHUP are ignored: the parent gets them too, and ends this process.
    /// </param>
    public ShutdownSignals(Action? onFirstSignal = null, bool ignoreTerminalSignals = false)
    {
        _onFirstSignal = onFirstSignal;
        Action<PosixSignalContext> onTerminalSignal = ignoreTerminalSignals
            ? signal => signal.Cancel = true
            : HandleSignal;
        _signalRegistrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, HandleSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGINT, onTerminalSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, onTerminalSignal),
        ];
    }

    public CancellationToken ShutdownToken => _shutdownSource.Token;

    public void Dispose()
    {
        foreach (var registration in _signalRegistrations)
        {
            registration.Dispose();
        }

        lock (_lock)
        {
            _isDisposed = true;
            _shutdownSource.Dispose();
        }
    }

    internal void HandleSignal(PosixSignalContext signal)
    {
        lock (_lock)
        {
            // A handler may still run when its registration is gone.
            if (!_isDisposed && !_shutdownSource.IsCancellationRequested)
            {
                signal.Cancel = true;
                _firstSignalAt = Stopwatch.GetTimestamp();
                _onFirstSignal?.Invoke();
                _shutdownSource.Cancel();
            }
            else if (_firstSignalAt > 0 && Stopwatch.GetElapsedTime(_firstSignalAt) < DuplicateSignalWindow)
            {
                signal.Cancel = true;
            }
        }
    }
}
