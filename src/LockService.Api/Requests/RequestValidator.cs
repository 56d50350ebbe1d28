using System.Collections;
using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Api.Access;
using LockService.Api.Principals;
using LockService.Contracts;
using LockService.Contracts.Validation;

namespace LockService.Api.Requests;

/// <summary>
/// Enforces a request body's DataAnnotations: the <see cref="ValidationAttribute"/>s on its properties, which also generate the OpenAPI schemas,
/// and <see cref="IValidatableObject"/> for rules that involve several fields. No rule is defined here.
/// </summary>
/// <remarks>
/// This class only walks the object graph. <see cref="Validator.TryValidateObject(object, ValidationContext, ICollection{ValidationResult}, bool)"/>
/// cannot do that for us: it does not descend into nested objects or lists, reports C# names instead of JSON paths, and skips
/// <see cref="IValidatableObject"/> once an attribute has failed. Here <see cref="IValidatableObject.Validate"/> always runs, so that the client
/// gets all errors at once; implementations must therefore tolerate out-of-range values and null list items.
/// </remarks>
/// <param name="errors">Receives the errors, keyed by JSON path.</param>
/// <param name="resources">Receives every value marked with <see cref="ResourceNameAttribute"/> or <see cref="LeaseIdAttribute"/>.</param>
internal sealed class RequestValidator(RequestErrors errors, RequestedResources resources)
{
    private static readonly ConcurrentDictionary<Type, Field[]> s_fields = new();

    internal void Validate(object request)
    {
        ValidateObject(request, "");
        errors.SetIndexFromFirstField();
    }

    /// <summary>The error for a list that has too few or too many items.</summary>
    internal static string DescribeLength(ItemCountAttribute limit, int count) =>
        limit.MinimumLength == 0
            ? $"must have at most {limit.MaximumLength} items, but has {count}."
            : $"must have {limit.MinimumLength} to {limit.MaximumLength} items, but has {count}.";

    private void ValidateObject(object instance, string path)
    {
        var context = new ValidationContext(instance, displayName: "body", serviceProvider: null, items: null);
        foreach (Field field in s_fields.GetOrAdd(instance.GetType(), FieldsOf))
        {
            object? value = field.Get(instance);
            string fieldPath = Join(path, field.Name);
            if (ValidateAttributes(field, value, fieldPath, context) && value is not null)
            {
                ValidateContent(field, value, fieldPath);
            }
        }

        if (instance is IValidatableObject validatable)
        {
            foreach (ValidationResult result in validatable.Validate(context))
            {
                string? member = result.MemberNames.FirstOrDefault();
                Add(member is null ? path : Join(path, JsonNamingPolicy.CamelCase.ConvertName(member)), result);
            }
        }
    }

    private bool ValidateAttributes(Field field, object? value, string path, ValidationContext context)
    {
        // RequiredAttribute itself would accept an absent JsonText, which is a struct, and reject " ", which is a valid name.
        if (field.IsRequired && value is null or "" or JsonText { IsMissing: true })
        {
            errors.Add(path, value is JsonText ? "is required; it may be any JSON value, null included." : "is required.");
            return false;
        }

        foreach (ValidationAttribute attribute in field.Attributes)
        {
            if (attribute.GetValidationResult(value, context) is { } result)
            {
                result.ErrorMessage = Describe(attribute, value) ?? result.ErrorMessage;
                Add(path, result);
                return false;
            }
        }

        return true;
    }

    private void ValidateContent(Field field, object value, string path)
    {
        switch (value)
        {
            case string text:
                ValidateString(field.Format, text, path);
                break;
            case IReadOnlyDictionary<string, string?> strings:
                foreach ((string key, string? item) in strings)
                {
                    ValidateItem(field, item, $"{path}.{key}");
                }

                break;
            case IReadOnlyList<object?> items:
                for (int i = 0; i < items.Count; i++)
                {
                    ValidateItem(field, items[i], $"{path}[{i}]");
                }

                break;
            case not ValueType:
                ValidateObject(value, path);
                break;
        }
    }

    private void ValidateItem(Field field, object? item, string path)
    {
        if (item is null)
        {
            errors.Add(path, $"must be {(field.HasStringItems ? "a string" : "an object")}, but is null.");
        }
        else
        {
            ValidateContent(field, item, path);
        }
    }

    private void ValidateString(StringFormatAttribute? format, string value, string path)
    {
        if (format is null || !errors.Validate(path, value, format))
        {
            return;
        }

        if (format is ResourceNameAttribute resource)
        {
            NewNames.Check(resource, path, value, errors);
            resources.Names.Add(new NamedResource(value, resource.Kind, Enum.Parse<Verb>(resource.Verb, ignoreCase: true)));
        }
        else if (format is LeaseIdAttribute lease)
        {
            resources.Leases.Add(new NamedLease(path, value, lease.IsForMessage));
        }
    }

    private void Add(string path, ValidationResult result)
    {
        if (result is TooLargeResult)
        {
            errors.AddTooLarge(path, result.ErrorMessage!);
        }
        else
        {
            errors.Add(path, result.ErrorMessage!);
        }
    }

    /// <summary>Replaces the default messages of the framework's attributes, which use the C# name and omit the offending value.</summary>
    private static string? Describe(ValidationAttribute attribute, object? value) =>
        (attribute, value) switch
        {
            (RangeAttribute range, _) => $"must be an integer from {ToLong(range.Minimum)} to {ToLong(range.Maximum)}, but is {value}.",
            (ItemCountAttribute limit, ICollection items) => DescribeLength(limit, items.Count),
            _ => null,
        };

    /// <summary>RangeAttribute stores bounds of type long as doubles. The cast saturates, so long.MaxValue survives the round trip.</summary>
    private static long ToLong(object bound) => (long)Convert.ToDouble(bound, CultureInfo.InvariantCulture);

    private static string Join(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";

    private static Field[] FieldsOf(Type type) =>
        [.. RequestJson.Of(type).Properties.Where(property => property.Get is not null).Select(property => new Field(property))];

    /// <summary>A JSON field of a request type with its attributes, read once by reflection.</summary>
    private sealed class Field
    {
        internal Field(JsonPropertyInfo property)
        {
            ValidationAttribute[] attributes =
            [
                .. property.AttributeProvider!.GetCustomAttributes(inherit: true).OfType<ValidationAttribute>(),
            ];
            Name = property.Name;
            Get = property.Get!;
            IsRequired = attributes.OfType<RequiredAttribute>().Any();
            Format = attributes.OfType<StringFormatAttribute>().SingleOrDefault();
            Attributes = [.. attributes.Where(attribute => attribute is not (RequiredAttribute or StringFormatAttribute))];
            HasStringItems = property.PropertyType.GenericTypeArguments.Contains(typeof(string));
        }

        internal string Name { get; }

        internal Func<object, object?> Get { get; }

        internal bool IsRequired { get; }

        /// <summary>The format of the string, or of each string in the list.</summary>
        internal StringFormatAttribute? Format { get; }

        /// <summary>The remaining attributes, which apply to the value as a whole.</summary>
        internal ValidationAttribute[] Attributes { get; }

        internal bool HasStringItems { get; }
    }
}
