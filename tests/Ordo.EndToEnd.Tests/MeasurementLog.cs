namespace Ordo.EndToEnd.Tests;

/// <summary>Saves a test's measurements, so that they can be read even if the test passes.</summary>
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
