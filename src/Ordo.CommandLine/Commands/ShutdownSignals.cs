using System.Runtime.InteropServices;

namespace Ordo.CommandLine;

/// <summary>Cancels a token on the first termination signal, so that a command can clean up.</summary>
/// <remarks>
/// A later signal terminates the process, so the user can skip a slow cleanup. Signals in quick succession count as
/// one, because tools such as <c>timeout</c> send two.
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

    /// <param name="onFirstSignal">Runs on the first signal, before the token is canceled.</param>
    /// <param name="ignoreTerminalSignals">
    /// Whether to ignore SIGINT and SIGHUP. Use this in a child process, whose parent receives the same signals and
    /// then stops the child.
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

    internal TimeProvider Clock { get; init; } = TimeProvider.System;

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
            // A handler may still run after its registration was disposed.
            if (!_isDisposed && !_shutdownSource.IsCancellationRequested)
            {
                signal.Cancel = true;
                _firstSignalAt = Clock.GetTimestamp();
                _onFirstSignal?.Invoke();
                _shutdownSource.Cancel();
            }
            else if (_firstSignalAt > 0 && Clock.GetElapsedTime(_firstSignalAt) < DuplicateSignalWindow)
            {
                signal.Cancel = true;
            }
        }
    }
}
