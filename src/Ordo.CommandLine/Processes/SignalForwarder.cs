using System.Runtime.InteropServices;

namespace Ordo.CommandLine;

/// <summary>Intercepts the signals that would terminate this process, and passes them on to a child.</summary>
public sealed class SignalForwarder : IDisposable
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<int> _firstSignalSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly PosixSignalRegistration[] _registrations;
    private ProcessTree? _target;
    private int? _lastSignal;

    public SignalForwarder() =>
        _registrations = [
            Register(PosixSignal.SIGHUP, Libc.SigHup),
            Register(PosixSignal.SIGINT, Libc.SigInt),
            Register(PosixSignal.SIGQUIT, Libc.SigQuit),
            Register(PosixSignal.SIGTERM, Libc.SigTerm),
        ];

    /// <summary>Completes with the number of the first signal, before that signal is forwarded.</summary>
    public Task<int> FirstSignalTask => _firstSignalSource.Task;

    /// <summary>Starts forwarding. A signal that arrived while the child was starting is forwarded now.</summary>
    public void ForwardTo(ProcessTree target)
    {
        lock (_lock)
        {
            _target = target;
            if (_lastSignal is { } signal)
            {
                target.SignalRoot(signal);
            }
        }
    }

    public void Dispose() => Array.ForEach(_registrations, registration => registration.Dispose());

    private PosixSignalRegistration Register(PosixSignal signal, int number) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            lock (_lock)
            {
                _lastSignal = number;
                _firstSignalSource.TrySetResult(number);
                _target?.SignalRoot(number);
            }
        });
}
