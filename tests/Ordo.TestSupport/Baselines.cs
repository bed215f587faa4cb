namespace Ordo.TestSupport;

/// <summary>The data that each release has recorded in <c>eng/compatibility</c>, and its deliberate breaks.</summary>
public static class Baselines
{
    private static readonly string Folder = Repository.GetFullPath("eng/compatibility");

    /// <summary>The releases that have a baseline, such as <c>1.0.0-rc.1</c>.</summary>
    public static IEnumerable<string> Versions =>
        Directory
            .GetFiles(Folder, "SHA256SUMS", SearchOption.AllDirectories)
            .Select(file => Directory.GetParent(file)!.Name);

    /// <param name="archive">A name such as <c>1.0.0-rc.1/raft.tar.gz</c>.</param>
    public static string GetPath(string archive) => Path.Combine(Folder, archive);

    /// <summary>Asserts that <c>breaks.txt</c> lists exactly these facts for an entry of an archive.</summary>
    public static void AssertBreaksAreListed(string archive, string entry, IEnumerable<string> brokenFacts)
    {
        var prefix = $"data {archive} {entry} ";
        var breaks = brokenFacts.Select(fact => prefix + fact).ToList();
        var listed = File.ReadLines(Path.Combine(Folder, "breaks.txt"))
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .ToList();

        var unlisted = string.Join('\n', breaks.Except(listed));
        var stale = string.Join('\n', listed.Except(breaks));
        Assert.True(unlisted == "", $"Undo these breaks, or add them to eng/compatibility/breaks.txt:\n{unlisted}");
        Assert.True(stale == "", $"These are no breaks. Remove them from eng/compatibility/breaks.txt:\n{stale}");
    }
}
