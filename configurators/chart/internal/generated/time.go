package generated

import (
	"text/template"
	"time"
)

// timeFuncs returns now, and the functions of sprig that read the clock for some arguments.
func (p *pass) timeFuncs() template.FuncMap {
	inZone := func(layout string, date any, zone string) (_ string, err error) {
		switch date.(type) {
		case time.Time, *time.Time, int, int32, int64:
		default:
			date, err = p.now()
		}
		return sprigFuncs["dateInZone"].(func(string, any, string) string)(layout, date, zone), err
	}
	return template.FuncMap{
		"now":            p.now,
		"dateInZone":     inZone,
		"date_in_zone":   inZone,
		"date":           func(layout string, date any) (string, error) { return inZone(layout, date, "Local") },
		"htmlDate":       func(date any) (string, error) { return inZone(time.DateOnly, date, "Local") },
		"htmlDateInZone": func(date any, zone string) (string, error) { return inZone(time.DateOnly, date, zone) },
		"ago": func(date any) (string, error) {
			now, err := p.now()
			then := now
			switch date := date.(type) {
			case time.Time:
				then = date
			case int64:
				then = time.Unix(date, 0)
			case int:
				then = time.Unix(int64(date), 0)
			}
			return now.Sub(then).Round(time.Second).String(), err
		},
		"durationRound": func(duration any) (string, error) {
			round := sprigFuncs["durationRound"].(func(any) string)
			if then, ok := duration.(time.Time); ok {
				now, err := p.now()
				return round(int64(now.Sub(then))), err
			}
			return round(duration), nil
		},
	}
}

func (p *pass) now() (time.Time, error) {
	c, err := p.draw(kindTime, "now", nil, func(draw) bool { return true }, func(c *call) error {
		c.Value = p.run.Now.UTC().Format(time.RFC3339Nano)
		return nil
	})
	if err != nil {
		return time.Time{}, err
	}
	now, err := time.Parse(time.RFC3339Nano, c.Value)
	// The other time differs in each component, so any format shows it.
	earlier := 400*24*time.Hour + time.Hour + time.Minute + time.Second + time.Duration(now.Nanosecond()/2)
	c.other = now.Add(-earlier).Format(time.RFC3339Nano)
	return now, err
}
