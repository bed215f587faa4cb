using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Demos;

/// <summary>One run of a demo. It prints and checks what happens, and owns the demo's processes and files.</summary>
internal sealed class Demo(string systemName, int basePort, TextWriter output, CancellationToken cancellation)
    : IAsyncDisposable
{
    /// <summary>The number of ports that a demo may use, starting at <see cref="BasePort"/>.</summary>
    public const int PortCount = 100;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    private readonly TextWriter _output = TextWriter.Synchronized(output);
    private readonly List<DemoProcess> _processes = [];
    private int _passedCheckCount;

    public int BasePort => basePort;

    /// <summary>A directory that starts empty, and is deleted when the demo ends.</summary>
    public string DataDirectory { get; } = Directory.CreateTempSubdirectory("ordo-demo-").FullName;

    /// <summary>Is canceled when the user interrupts the demo, or when the demo reaches its time limit.</summary>
    public CancellationToken Cancellation => cancellation;

    public string CurrentStep { get; private set; } = "Start the demo.";

    public int PassedCheckCount => _passedCheckCount;

    /// <summary>Prints a sentence that says what happens next.</summary>
    public void BeginStep(string description)
    {
        CurrentStep = description;
        _output.WriteLine();
        _output.WriteLine(description);
    }

    /// <summary>Prints a line that a participant, such as "client 2", has typed or printed.</summary>
    public void Print(string participant, string line) => _output.WriteLine($"  {participant, -12}| {line}");

    /// <param name="claim">A sentence that is true if the system works.</param>
    /// <exception cref="CommandException">The claim does not hold, which ends the demo.</exception>
    public void Check(bool holds, string claim)
    {
        if (!holds)
        {
            throw new CommandException($"This check failed: {claim}");
        }

        Interlocked.Increment(ref _passedCheckCount);
        _output.WriteLine($"  ok: {claim}");
    }

    /// <summary>Checks that two sequences are equal. A failure shows both.</summary>
    public void CheckEqual<T>(IReadOnlyList<T> expected, IReadOnlyList<T> actual, string claim)
    {
        var holds = expected.SequenceEqual(actual);
        Check(
            holds,
            holds ? claim : $"{claim} Expected [{string.Join(", ", expected)}], but got [{string.Join(", ", actual)}]."
        );
    }

    /// <summary>Polls a condition until it holds, or until the demo is canceled.</summary>
    public async Task WaitUntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
        {
            await Task.Delay(PollInterval, cancellation);
        }
    }

    /// <summary>Starts a long-running command of this system as a child process.</summary>
    /// <param name="participant">The name of the process in the output.</param>
    /// <param name="arguments">The words after <c>ordo systems NAME</c>.</param>
    public DemoProcess Start(string participant, params IReadOnlyList<string> arguments)
    {
        var process = new DemoProcess(this, participant, ["systems", systemName, .. arguments]);
        _processes.Add(process);
        return process;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_processes.Select(process => process.DisposeAsync().AsTask()));
        Directory.Delete(DataDirectory, recursive: true);
    }
}
