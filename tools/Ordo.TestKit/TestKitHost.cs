namespace Ordo.TestKit;

/// <summary>Adapts the kit to the program that uses it. The defaults suit a tool, and tests override them.</summary>
public class TestKitHost
{
    public static TestKitHost Current { get; set; } = new();

    /// <summary>Cancels the waits of the kit.</summary>
    public virtual CancellationToken CancellationToken => CancellationToken.None;

    /// <summary>A program with arguments that is put in front of every command line.</summary>
    public virtual IReadOnlyList<string> Launcher => [];

    public virtual void WriteLine(string message) => Console.Error.WriteLine(message);

    /// <summary>Receives the standard error of each child process when that process is disposed.</summary>
    public virtual void RecordErrorLines(string commandLine, IReadOnlyList<string> lines) { }

    /// <summary>Implements <see cref="Prerequisite.Require"/>. It must throw if the prerequisite is missing.</summary>
    public virtual void Require(bool isAvailable, string description)
    {
        if (!isAvailable)
        {
            throw new TestKitException($"This command needs {description}. See eng/install-test-deps --all.");
        }
    }
}
