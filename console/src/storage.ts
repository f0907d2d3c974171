// Browser storage, which may be blocked or full. A value that cannot be saved lasts until the page is closed.

function guarded(storage: () => Storage) {
  const unsaved = new Map<string, string | null>()
  return {
    get(key: string): string | null {
      try {
        return unsaved.has(key) ? unsaved.get(key)! : storage().getItem(key)
      } catch {
        return null
      }
    },
    // set removes the key if the value is null.
    set(key: string, value: string | null) {
      try {
        if (value === null) storage().removeItem(key)
        else storage().setItem(key, value)
        unsaved.delete(key)
      } catch {
        unsaved.set(key, value)
      }
    },
    isUnsaved: (key: string) => unsaved.has(key),
  }
}

export const local = guarded(() => localStorage), session = guarded(() => sessionStorage)
