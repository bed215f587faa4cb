namespace Ordo.EndToEnd.Tests;

/// <summary>Keeps the measurements of a test that passed.</summary>
internal static class MeasurementLog
{
    /// <summary>Writes lines to the output of the test and to a file in <c>artifacts</c>.</summary>
    public static void Write(string file, IReadOnlyList<string> lines)
    {
        foreach (var line in lines)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(line);
        }

        File.WriteAllLines(Path.Combine(Repository.Root, "artifacts", file), lines);
    }
}
