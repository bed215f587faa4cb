using System.Runtime.CompilerServices;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// Tests each Raft rule with a script of commands and their expected trace. Set <c>ORDO_REWRITE=1</c> to regenerate the
/// expected traces in the source tree, and then review the diff.
/// </summary>
public sealed class TraceTests
{
    public static TheoryData<string> ScriptNames()
    {
        var scripts = new TheoryData<string>();
        foreach (var path in Directory.GetFiles(GetScriptDirectory(), "*.txt").Order(StringComparer.Ordinal))
        {
            scripts.Add(Path.GetFileNameWithoutExtension(path));
        }

        return scripts;
    }

    [Theory]
    [MemberData(nameof(ScriptNames))]
    public void Script_produces_the_expected_trace(string script)
    {
        var path = Path.Combine(GetScriptDirectory(), script + ".txt");
        var expected = File.ReadAllText(path);
        var interpreter = new TraceInterpreter();
        var actual = new TraceScript(expected).RunAndRenderWithActualTraces(interpreter.RunCommandsAndGetTrace);
        if (Environment.GetEnvironmentVariable("ORDO_REWRITE") == "1")
        {
            File.WriteAllText(path, actual);
        }
        else
        {
            Assert.Equal(expected, actual);
        }

        Assert.DoesNotContain(TraceInterpreter.FailureLinePrefix, actual, StringComparison.Ordinal);
    }

    private static string GetScriptDirectory([CallerFilePath] string thisFile = "") =>
        Path.Combine(Path.GetDirectoryName(thisFile)!, "Scripts");
}
