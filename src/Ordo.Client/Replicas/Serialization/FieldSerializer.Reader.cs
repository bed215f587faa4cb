using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Ordo.Client;

internal sealed partial class FieldSerializer
{
    /// <summary>Reads one object graph, in the order in which it was written.</summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class ObjectGraphReader(FieldSerializer serializer)
    {
        private const string TypeRemedy =
            "Declare the member with the type that it had when it was saved. To change a type, add a new member and "
            + "move the data with a command.";

        private const string ComparerRemedy =
            "Use the comparer and the order of keys with which it was saved, and compare strings ordinally. To change "
            + "them, add a new member and move the data with a command.";

        private const string NameRemedy = "Declare it under that name, in the same namespace and class.";

        // Double the depth limit, because each nested object can need two levels of JSON: the object and the array of
        // its items.
        private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = (2 * MaxDepth) + 4 };

        private readonly Dictionary<int, object> _objectsById = [];
        private readonly Dictionary<string, Type?> _typesByName = [];

        /// <summary>
        /// The actions that fill sets and dictionaries after all objects have been read. Filling them earlier could
        /// hash or sort a key incorrectly, because a key in a reference cycle may still have unset fields.
        /// </summary>
        private readonly List<Action> _deferredCollectionFills = [];

        public object? Read(ReadOnlyMemory<byte> data)
        {
            using var document = JsonDocument.Parse(data, DocumentOptions);
            var root = ReadValue(document.RootElement[0], serializer._rootType, owner: null);
            foreach (var postponed in document.RootElement.EnumerateArray().Skip(1))
            {
                var value = _objectsById[postponed.GetProperty(ReferencePropertyName).GetInt32()];
                ReadFields(postponed, value, TypeShape.ForType(value.GetType()), owner: null);
            }

            _deferredCollectionFills.ForEach(fill => fill());
            return root;
        }

        private object? ReadValue(JsonElement json, Type declaredType, StateField? owner)
        {
            if (json.ValueKind == JsonValueKind.Null)
            {
                var isNullable = !declaredType.IsValueType || Nullable.GetUnderlyingType(declaredType) is not null;
                return isNullable
                    ? null
                    : throw CreateDeserializationException(owner, "the saved value is null", TypeRemedy);
            }

            if (json.ValueKind != JsonValueKind.Object)
            {
                var declared = TypeShape.ForType(declaredType);
                return declared is { IsScalar: true, HasReferenceIdentity: false }
                    ? ReadScalar(json, declared, owner)
                    : throw CreateWrongTypeException(owner, declaredType);
            }

            if (ReadReference(json, owner) is { } shared)
            {
                return declaredType.IsInstanceOfType(shared)
                    ? shared
                    : throw CreateWrongTypeException(owner, declaredType);
            }

            var shape = ReadTypeShape(json, declaredType, owner);
            if (shape.IsScalar)
            {
                var hasIdentity = json.TryGetProperty(IdPropertyName, out _);
                return
                    json.TryGetProperty(ValuePropertyName, out var content) && hasIdentity == shape.HasReferenceIdentity
                    ? RegisterObjectId(json, ReadScalar(content, shape, owner)!)
                    : throw CreateWrongTypeException(owner, shape.Type);
            }

            if (shape.CollectionShape is { } collection)
            {
                return ReadCollection(json, collection, owner);
            }

            var value = RegisterObjectId(json, shape.CreateInstance());
            if (!json.TryGetProperty(DeferredPropertyName, out _))
            {
                ReadFields(json, value, shape, owner);
            }

            return value;
        }

        /// <summary>Returns the existing object that the JSON refers to, or null if it is not a reference.</summary>
        private object? ReadReference(JsonElement json, StateField? owner)
        {
            if (json.TryGetProperty(ReferencePropertyName, out var reference))
            {
                return _objectsById.GetValueOrDefault(reference.GetInt32())
                    ?? throw CreateDeserializationException(
                        owner,
                        "the serializer cannot restore a circular reference that passes through an immutable "
                            + "collection or a comparer"
                    );
            }

            if (json.TryGetProperty(StaticInstancePropertyName, out var name))
            {
                return serializer._staticInstancesByName.GetValueOrDefault(name.GetString()!)
                    ?? throw CreateDeserializationException(
                        owner,
                        $"the checkpoint refers to the static field {name}, which does not exist",
                        NameRemedy
                    );
            }

            return null;
        }

        private TypeShape ReadTypeShape(JsonElement json, Type declaredType, StateField? owner)
        {
            var expected = TypeShape.ForType(declaredType).Type;
            var type = expected;
            if (json.TryGetProperty(TypePropertyName, out var property))
            {
                var name = property.GetString()!;
                if (!_typesByName.TryGetValue(name, out var found))
                {
                    if (_typesByName.Count == MaxTypesPerCheckpoint)
                    {
                        throw CreateDeserializationException(
                            owner,
                            $"the checkpoint exceeds the limit of {MaxTypesPerCheckpoint} different types"
                        );
                    }

                    _typesByName[name] = found = serializer.ResolveAllowedType(name);
                }

                type = found
                    ?? throw CreateDeserializationException(
                        owner,
                        $"the type {name[..Math.Min(name.Length, MaxTypeNameLength)]} is unknown",
                        NameRemedy
                    );
            }

            var shape = TypeShape.ForType(type);
            return
                shape.UnsupportedReason is null && type.IsAssignableTo(expected) && (shape.IsScalar || !type.IsAbstract)
                ? shape
                : throw CreateDeserializationException(
                    owner,
                    $"the checkpoint contains a value of type {type}, which is not allowed for this field",
                    TypeRemedy
                );
        }

        private object? ReadScalar(JsonElement json, TypeShape shape, StateField? owner)
        {
            try
            {
                return ScalarSerializer.Read(json, shape.Type);
            }
            catch (JsonException failure) when (shape.Type.IsEnum && json.ValueKind == JsonValueKind.String)
            {
                throw CreateDeserializationException(owner, "the saved value does not fit the enum", failure.Message);
            }
            catch (Exception failure) when (failure is JsonException or FormatException or KeyNotFoundException)
            {
                throw CreateWrongTypeException(owner, shape.Type);
            }
        }

        private object ReadCollection(JsonElement json, CollectionShape collection, StateField? owner)
        {
            if (!json.TryGetProperty(ItemsPropertyName, out var savedItems))
            {
                throw CreateDeserializationException(owner, "the saved value is not a collection", TypeRemedy);
            }

            var savedOrder = json.TryGetProperty(OrderPropertyName, out var order)
                ? order.GetString()
                : nameof(CollectionOrder.Insertion);
            if (savedOrder != collection.Order.ToString())
            {
                throw CreateDeserializationException(owner, "it was saved as another kind of collection", TypeRemedy);
            }

            var arguments = ReadConstructorArguments(json, collection, savedItems.GetArrayLength(), owner);

            // Check an array's declared length before allocating the array. Otherwise, a small corrupt or malicious
            // checkpoint could make this process allocate gigabytes.
            if (!collection.ArgumentsMatchItemCount(arguments, savedItems.GetArrayLength()))
            {
                throw CreateDeserializationException(
                    owner,
                    "the saved length of the array differs from the number of saved items",
                    TypeRemedy
                );
            }

            var value = collection.CreateEmptyCollection(arguments);
            if (!collection.IsImmutable)
            {
                RegisterObjectId(json, value);
            }

            var items = new List<object?>(savedItems.GetArrayLength());
            foreach (var item in savedItems.EnumerateArray())
            {
                items.Add(ReadValue(item, collection.ItemType, owner));
            }

            if (collection is { UsesComparer: true, IsImmutable: false })
            {
                _deferredCollectionFills.Add(() => Fill(value, collection, items, owner));
                return value;
            }

            return RegisterObjectId(json, Fill(value, collection, items, owner));
        }

        private object?[] ReadConstructorArguments(
            JsonElement json,
            CollectionShape collection,
            int itemCount,
            StateField? owner
        )
        {
            var types = collection.ConstructorArgumentTypes;
            if (!json.TryGetProperty(ConstructorArgumentsPropertyName, out var saved))
            {
                var isListReadAsArray = types is [var only] && only == typeof(int);
                return isListReadAsArray ? [itemCount] : new object?[types.Length];
            }

            var savedCount = saved.GetArrayLength();
            var isArrayReadAsList = types.Length == 0 && savedCount == 1 && saved[0].ValueKind == JsonValueKind.Number;
            if (savedCount != types.Length && !isArrayReadAsList)
            {
                throw CreateDeserializationException(owner, "it was saved as another kind of collection", TypeRemedy);
            }

            return [.. types.Select((type, index) => ReadValue(saved[index], type, owner))];
        }

        /// <summary>Adds the items, and verifies that the comparer has neither merged nor reordered them.</summary>
        private object Fill(object empty, CollectionShape collection, List<object?> items, StateField? owner)
        {
            object filled;
            try
            {
                filled = collection.AddItems(empty, items);
            }
            catch (Exception failure) when (failure is ArgumentException or InvalidOperationException)
            {
                throw CreateDeserializationException(owner, $"a key was rejected ({failure.Message})", ComparerRemedy);
            }

            var restored = collection.GetItems(filled).Cast<object?>();
            var isIntact =
                collection.Order == CollectionOrder.Sorted
                    ? restored.SequenceEqual(items)
                    : restored.Count() == items.Count;
            return isIntact
                ? filled
                : throw CreateDeserializationException(owner, "its keys now compare differently", ComparerRemedy);
        }

        private void ReadFields(JsonElement json, object value, TypeShape shape, StateField? owner)
        {
            var restoredCount = 0;
            foreach (var property in json.EnumerateObject())
            {
                if (shape.FindField(property.Name) is { } field)
                {
                    var fieldValue = ReadValue(
                        property.Value,
                        field.FieldInfo.FieldType,
                        field.GetFieldForErrorMessage(owner)
                    );
                    if (
                        shape.DiffersFromInitialComparer(field, fieldValue)
                        && !json.TryGetProperty(ReplacedComparerPrefix + field.SerializedName, out _)
                    )
                    {
                        throw CreateDeserializationException(field, "its comparer has changed", ComparerRemedy);
                    }

                    field.FieldInfo.SetValue(value, fieldValue);
                    restoredCount++;
                }
                else if (!IsObjectMetadata(property.Name))
                {
                    DiscardExcludedField(property, shape, owner);
                }
            }

            if (restoredCount < shape.SerializedFields.Length)
            {
                InitializeNewFields(json, value, shape, owner);
            }
        }

        private static bool IsObjectMetadata(string name) =>
            name is IdPropertyName or ReferencePropertyName or TypePropertyName
            || name.StartsWith(ReplacedComparerPrefix, StringComparison.Ordinal)
            || name.StartsWith(ExcludedFieldPrefix, StringComparison.Ordinal);

        /// <summary>Discards a saved value, which is allowed only if its field is now <c>[NonSerialized]</c>.</summary>
        private void DiscardExcludedField(JsonProperty property, TypeShape shape, StateField? owner)
        {
            if (property.Name.StartsWith('$') || TypeShape.IsFrameworkType(shape.Type))
            {
                throw CreateWrongTypeException(owner, shape.Type);
            }

            var field = shape.FindExcludedField(property.Name)
                ?? throw CreateDeserializationException(
                    owner,
                    $"{TypeShape.FormatTypeName(shape.Type)} has no field or property {property.Name}",
                    "Declare exactly one under that name, or run the version that saved the checkpoint. To discard "
                        + "the data, mark the field [NonSerialized], or the property [field: NonSerialized]."
                );

            // Other fields may refer to objects within the value.
            ReadValue(property.Value, field.FieldType, new StateField(field, property.Name));
        }

        private void InitializeNewFields(JsonElement json, object value, TypeShape shape, StateField? owner)
        {
            if (TypeShape.IsFrameworkType(shape.Type))
            {
                throw CreateWrongTypeException(owner, shape.Type);
            }

            foreach (
                var field in shape.SerializedFields.Where(field => !json.TryGetProperty(field.SerializedName, out _))
            )
            {
                if (json.TryGetProperty(ExcludedFieldPrefix + field.SerializedName, out _))
                {
                    throw CreateDeserializationException(
                        field,
                        "the version that saved the checkpoint had marked it [NonSerialized], so its value is unknown",
                        "Run that version. To start again with the initial value, give the member a new name."
                    );
                }

                if (!shape.TryInitializeField(value, field))
                {
                    throw CreateDeserializationException(
                        field,
                        "it is not in the checkpoint, and its initial value is unknown",
                        "Give its constructor parameter the same name and a default value, or add a parameterless "
                            + $"constructor to {TypeShape.FormatTypeName(shape.Type)}."
                    );
                }
            }
        }

        private object RegisterObjectId(JsonElement json, object value)
        {
            if (json.TryGetProperty(IdPropertyName, out var id))
            {
                _objectsById[id.GetInt32()] = value;
            }

            return value;
        }

        private JsonException CreateWrongTypeException(StateField? owner, Type type) =>
            CreateDeserializationException(
                owner,
                $"the type {TypeShape.FormatTypeName(type)} cannot hold the saved value",
                TypeRemedy
            );

        private JsonException CreateDeserializationException(StateField? owner, string reason, string? remedy = null)
        {
            var member = owner?.ToString() ?? TypeShape.FormatTypeName(serializer._rootType);
            return new($"{member} cannot be restored: {reason}. {remedy}".TrimEnd());
        }
    }
}
