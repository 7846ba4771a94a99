effects: []
end: {}
