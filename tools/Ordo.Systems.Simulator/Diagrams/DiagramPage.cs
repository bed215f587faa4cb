using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.Systems.Simulator.Diagrams;

/// <summary>Creates the viewer as one HTML file, which contains its runs, its styles and its scripts.</summary>
internal static class DiagramPage
{
    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter() },
    };

    public static string Create(IEnumerable<Example> examples)
    {
        // The recording of a random seed can have several hundred thousand steps, so the runs are compressed.
        using var runs = new MemoryStream();
        using (var gzip = new GZipStream(runs, CompressionLevel.Optimal))
        {
            JsonSerializer.Serialize(gzip, examples.Select(Record), JsonOptions);
        }

        return ReadResource("viewer.html")
            .Replace("/* styles */", ReadResource("lab.css"))
            .Replace("/* scripts */", ReadResource("diagram.js") + ReadResource("viewer.js"))
            .Replace("/* runs */", Convert.ToBase64String(runs.ToArray()));
    }

    private static object Record(Example example)
    {
        var recording = example.Record();
        var numbers = recording.Steps.Select(step => step.Process).OfType<int>().Distinct().Order();
        return new
        {
            example.Name,
            example.Title,
            example.Explanation,
            Processes = numbers.Select(number => new { Number = number, Name = recording.GetName(number) }),
            recording.FirstShownStep,
            recording.Steps,
        };
    }

    private static string ReadResource(string name)
    {
        using var reader = new StreamReader(typeof(DiagramPage).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
