namespace Ordo.Fuzzer;

/// <summary>The inputs that are kept from earlier runs of one target. Each line holds one input in base64.</summary>
internal sealed class CorpusFile(string repositoryRoot, string targetName)
{
    private readonly string _path = Path.Combine(repositoryRoot, "tools", "Ordo.Fuzzer", "Corpus", $"{targetName}.txt");

    public List<byte[]> Read() => File.Exists(_path) ? [.. File.ReadLines(_path).Select(Convert.FromBase64String)] : [];

    public void Write(IEnumerable<byte[]> inputs) =>
        File.WriteAllLines(_path, inputs.Select(Convert.ToBase64String).Distinct().Order(StringComparer.Ordinal));
}
