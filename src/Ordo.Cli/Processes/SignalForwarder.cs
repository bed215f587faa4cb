using System.Runtime.InteropServices;
using Ordo.CommandLine;
using Ordo.Shared;

namespace Ordo.Cli.Processes;

/// <summary>Intercepts the usual signals that would terminate this process, and passes them on to a child.</summary>
/// <remarks>Under <c>nohup</c>, SIGHUP stays ignored in both processes.</remarks>
internal sealed class SignalForwarder
{
    private const int InterruptedExitCode = ChildExit.SignalExitCodeBase + Libc.SigInt;

    /// <summary>How long the runtime may take to terminate this process after SIGINT.</summary>
    private static readonly TimeSpan TerminationTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<int> _firstSignalSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private RunningProgram? _target;
    private int? _lastSignal;
    private bool _hasKeyboardSignal;

    private SignalForwarder() { }

    /// <summary>Completes with the number of the first signal, before that signal is forwarded.</summary>
    public Task<int> FirstSignalTask => _firstSignalSource.Task;

    /// <summary>Intercepts signals until an operation returns an exit code. Call this on the main thread.</summary>
    public static int Run(Func<SignalForwarder, Task<int>> operation)
    {
        var forwarder = new SignalForwarder();
        var exitCode = forwarder.InterceptDuring(operation);

        // After Ctrl-C, bash continues its script unless SIGINT has terminated the child. Process 1 is immune to that.
        if (forwarder._hasKeyboardSignal && exitCode == InterruptedExitCode && Environment.ProcessId != 1)
        {
            _ = Libc.Kill(Environment.ProcessId, Libc.SigInt);
            Thread.Sleep(TerminationTimeout);
        }

        return exitCode;
    }

    /// <summary>Starts forwarding. A signal that arrived while the child was starting is forwarded now.</summary>
    public void ForwardTo(RunningProgram target)
    {
        lock (_lock)
        {
            _target = target;
            if (_lastSignal is { } signal)
            {
                target.SendSignal(signal);
            }
        }
    }

    private int InterceptDuring(Func<SignalForwarder, Task<int>> operation)
    {
        var registrations = RegisterHandlers();
        try
        {
            var running = operation(this);
            if (OperatingSystem.IsLinux())
            {
                ReceiveKeyboardSignalsUntil(running);
            }

            return running.GetAwaiter().GetResult();
        }
        finally
        {
            registrations.ForEach(registration => registration.Dispose());
        }
    }

    private List<PosixSignalRegistration> RegisterHandlers()
    {
        List<PosixSignalRegistration> registrations =
        [
            Register(PosixSignal.SIGHUP, Libc.SigHup),
            Register(PosixSignal.SIGINT, Libc.SigInt),
            Register(PosixSignal.SIGQUIT, Libc.SigQuit),
            Register(PosixSignal.SIGTERM, Libc.SigTerm),
        ];
        if (OperatingSystem.IsLinux())
        {
            int[] numbers = [Libc.LinuxSigUsr1, Libc.LinuxSigUsr2, Libc.SigAlrm];
            registrations.AddRange(numbers.Select(number => Register((PosixSignal)number, number)));
        }

        return registrations;
    }

    private PosixSignalRegistration Register(PosixSignal signal, int number) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            OnSignal(number, isFromKeyboard: false);
        });

    /// <summary>Receives SIGINT and SIGQUIT together with their origin, which the handlers of .NET omit.</summary>
    /// <remarks>
    /// Linux offers a signal to the main thread first. If that thread is not waiting, the registered handler runs.
    /// </remarks>
    private void ReceiveKeyboardSignalsUntil(Task completion)
    {
        // SIGURG ends the wait. It is blocked, so that it stays pending if it arrives before the wait begins.
        var thread = Libc.GetCurrentThread();
        _ = LibcSignals.ChangeSignalMask(LibcSignals.BlockSignals, LibcSignals.SignalSet.Of(Libc.LinuxSigUrg), out _);
        _ = completion.ContinueWith(_ => Libc.SignalLinuxThread(thread, Libc.LinuxSigUrg), TaskScheduler.Default);

        var awaited = LibcSignals.SignalSet.Of(Libc.SigInt).With(Libc.SigQuit).With(Libc.LinuxSigUrg);
        while (!completion.IsCompleted)
        {
            if (Libc.WaitForSignal(awaited, out var info) is Libc.SigInt or Libc.SigQuit)
            {
                OnSignal(info.Signal, isFromKeyboard: info.Code == Libc.LinuxSentByKernel);
            }
        }
    }

    private void OnSignal(int signal, bool isFromKeyboard)
    {
        lock (_lock)
        {
            _lastSignal = signal;
            _hasKeyboardSignal |= isFromKeyboard;
            _firstSignalSource.TrySetResult(signal);

            // A terminal signals the whole process group. Many programs skip their cleanup on a second Ctrl-C.
            var hasReachedTarget = isFromKeyboard && _target is { SharesProcessGroup: true };
            if (!hasReachedTarget)
            {
                _target?.SendSignal(signal);
            }
        }
    }
}
